'use strict';
const fs = require('node:fs');
const { RequestError, describe } = require('./errors');
const { parseUrl } = require('./url');

const DEFAULT_TOKEN_FILES = ['/etc/ring-daemon/worker.token', '/etc/ring-daemon/operator.token'];
// Another port of this host may be a tunnel, or another user's program.
const DEFAULT_URL = /^https?:\/\/(127\.0\.0\.1|localhost):7980$/;
const TOKEN_SETTLED = 11_000; // a daemon reads changed accounts within 10 s

/** @type {Map<string, string>} the token in use for each file, in all calls */
const tokens = new Map();

/** @param {string} message */
const setupError = message => new RequestError(message, { isSetup: true });

/**
 * @param {string} file
 * @param {string} what
 * @param {RegExp} content
 */
function read(file, what, content) {
  let text;
  try {
    text = fs.readFileSync(file, 'utf8').trim();
  } catch (error) {
    throw setupError(`can't read ${what}: ${describe(error)}`);
  }
  if (!content.test(text)) throw setupError(`${file} must contain ${what}`);
  return text;
}

/** @param {string} file */
const readToken = file => read(file, 'the token on one line', /^[!-~]+$/);

/** @param {string} file */
function isReadable(file) {
  try {
    fs.accessSync(file, fs.constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

/** The token and the certificates of a call. Files are read again and again, so that they can be replaced. */
class Credentials {
  #given;
  #caFile;
  #namedFile;
  #usesDefaultFiles;

  /**
   * @param {import('./url').DaemonUrl} url
   * @param {import('..').Options} options
   */
  constructor(url, { token, caFile }) {
    const { RING_DAEMON_TOKEN_FILE: file, RING_DAEMON_URL: usual = '', RING_DAEMON_CA_FILE, RING_DAEMON_CERT_FILE } = process.env;
    this.#given = token?.trim();
    this.#caFile = caFile || RING_DAEMON_CA_FILE;
    this.#namedFile = file && (url.isLoopback || url.text === parseUrl(usual).text) ? file : undefined;
    this.#usesDefaultFiles = DEFAULT_URL.test(url.text) && !RING_DAEMON_CERT_FILE;
  }

  tokenFile() {
    if (this.#given) return undefined;
    return this.#namedFile ?? (this.#usesDefaultFiles ? DEFAULT_TOKEN_FILES.find(isReadable) : undefined);
  }

  /** Whether the token is one that the library has found by itself. */
  get isFound() {
    return !this.#given && !this.#namedFile;
  }

  /** @param {boolean} [wasRefused] then a changed file counts at once */
  token(wasRefused) {
    const file = this.tokenFile();
    if (!file) return this.#given;
    if (!tokens.has(file)) tokens.set(file, readToken(file));
    try {
      const status = fs.statSync(file); // a pipe can be read only once
      if (status.isFile() && (wasRefused || Date.now() - status.mtimeMs > TOKEN_SETTLED)) tokens.set(file, readToken(file));
    } catch (error) {
      if (wasRefused) throw error; // until then, the last token stays in use
    }
    return tokens.get(file);
  }

  certificates() {
    const { RING_DAEMON_CERT_FILE: cert, RING_DAEMON_KEY_FILE: key } = process.env;
    if (!cert !== !key) throw setupError('set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together');
    /** @type {(file: string | undefined, what: string) => string | undefined} */
    const pem = (file, what) => (file ? read(file, `${what} in PEM format`, /-----BEGIN /) : undefined);
    return { ca: pem(this.#caFile, "the CA's certificate"), cert: pem(cert, "the client's certificate"), key: pem(key, "the client's key") };
  }
}

exports.Credentials = Credentials;
