'use strict';
// Not fetch: it takes no CA or client certificate without another package, and refuses some ports.
const http = require('node:http');
const https = require('node:https');
const { Credentials } = require('./credentials');
const { RequestError, describe } = require('./errors');
const { endChecked } = require('./owner');
const { parseUrl } = require('./url');

const TIMEOUT = 8000; // without a leader, a daemon answers after about 4 s
const MAX_ANSWER = 16 << 20;

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {string[]} path below /api/v1
 * @property {Record<string, string | number | boolean | undefined>} [query]
 * @property {object} [body]
 * @property {string} [accept]
 * @property {number} [timeout] until the answer begins
 * @property {AbortSignal} [signal]
 */

/** @typedef {ReturnType<Daemon['prepare']>} Prepared */

/** Sends requests to one daemon. They fail with a RequestError. */
class Daemon {
  // Agents of our own, because applications point the global ones at proxies.
  #plain = new http.Agent({ keepAlive: true });
  #secure;
  #isUpgraded = false; // it has asked for HTTPS, although the URL says http

  /**
   * @param {import('./url').DaemonUrl} url
   * @param {Credentials} credentials
   */
  constructor(url, credentials) {
    this.url = url;
    this.credentials = credentials;
    // A daemon's certificate may name only the address that other hosts use.
    this.#secure = new https.Agent({ keepAlive: true, ...(url.isLoopback && { checkServerIdentity: () => undefined }) });
  }

  /** @param {import('..').Options} options */
  static find(options) {
    const url = parseUrl(options.url || process.env.RING_DAEMON_URL || '');
    return new Daemon(url, new Credentials(url, options));
  }

  get isSecure() {
    return this.url.isSecure || this.#isUpgraded;
  }

  /**
   * The request as plain data, so that another thread can send it.
   * @param {Request} request
   */
  prepare({ method, path, query = {}, body, accept = 'application/json' }) {
    const token = this.credentials.token();
    const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
    const search = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value).toWellFormed())}`).join('&');
    const certificates = this.isSecure ? this.credentials.certificates() : undefined;
    const options = {
      method,
      host: this.url.host,
      port: this.url.port,
      path: `${this.url.path}/api/v1/${path.map(encodeURIComponent).join('/')}?${search}`,
      headers: { accept, ...(body && { 'content-type': 'application/json' }), ...(token && { authorization: `Bearer ${token}` }) },
      ...certificates,
      // A program that asked for http on loopback and named no CA checks the daemon no more than it would without TLS.
      rejectUnauthorized: this.url.isSecure || Boolean(certificates?.ca),
    };
    const { isSecure, url, credentials } = this;
    // With https in the URL, the certificate proves who the daemon is.
    const checksOwner = Boolean(token) && credentials.isFound && url.isLoopback && !url.isSecure && process.platform === 'linux';
    return { options, body: body && JSON.stringify(body), isSecure, isLoopback: url.isLoopback, checksOwner, token, tokenFile: credentials.tokenFile() };
  }

  /**
   * Resolves to the JSON of a success.
   * @param {Request} request
   * @returns {Promise<any>}
   */
  async ask(request) {
    return this.#json(await this.open(request));
  }

  /**
   * Resolves when a success begins. Repeats the request if the daemon asks for HTTPS, or refuses a token whose file has changed.
   * @param {Request} request
   * @returns {Promise<http.IncomingMessage>}
   */
  async open(request) {
    const prepared = this.prepare(request);
    const response = await this.#send(prepared, request);
    const { statusCode: status = 0, headers } = response;
    if (!headers['x-ring-daemon']) {
      response.destroy();
      throw this.#error(`a server that isn't ring-daemon answers ${status}, so check the URL`, { status });
    }
    if (status < 300) return response;
    const problem = await this.#json(response).catch(() => ({})); // the status alone will do
    const upgrades = Boolean(headers.upgrade) && !prepared.isSecure && this.url.isLoopback;
    this.#isUpgraded ||= upgrades;
    if (upgrades || ((status === 401 || status === 403) && this.credentials.token(true) !== prepared.token)) return this.open(request);
    throw this.#error(`${problem.detail ?? `status ${status}`}${advice(status, prepared)}`, { status, problem });
  }

  /**
   * @param {Prepared} prepared
   * @param {Request} request
   * @returns {Promise<http.IncomingMessage>}
   */
  #send(prepared, { signal, timeout = TIMEOUT }) {
    const { options, isSecure } = prepared;
    return new Promise((resolve, reject) => {
      const sent = isSecure ? https.request({ ...options, agent: this.#secure }) : http.request({ ...options, agent: this.#plain });
      let isAnswered = false;
      const overdue = () => isAnswered || sent.destroy(this.#error(`no answer within ${Math.round(timeout)} ms`, { isOverdue: true }));
      // After a blocked event loop, timers fire before an answer that has arrived meanwhile is read.
      const timer = setTimeout(() => setImmediate(overdue), timeout);
      const abort = () => sent.destroy(this.#error('the request was aborted'));
      sent.on('response', response => {
        isAnswered = true;
        resolve(response.setEncoding('utf8').setTimeout(Math.max(timeout, TIMEOUT), () => response.destroy(new Error('it has fallen silent'))));
      });
      sent.on('error', error => {
        if (error instanceof RequestError) return reject(error);
        this.#isUpgraded = false; // the daemon may come back without TLS
        return reject(this.#error(`can't reach the daemon: ${describe(error)}`));
      });
      sent.on('close', () => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
      });
      signal?.addEventListener('abort', abort);
      if (signal?.aborted) abort();
      else endChecked(sent, prepared);
    });
  }

  /** @param {http.IncomingMessage} response */
  async #json(response) {
    let text = '';
    try {
      for await (const part of response) {
        text += part;
        if (text.length > MAX_ANSWER) throw new Error('it is too long');
      }
      return Object(JSON.parse(text || '{}'));
    } catch (error) {
      // The parser's message may quote the data of an item.
      throw this.#error(`can't read the answer: ${error instanceof SyntaxError ? "it isn't JSON" : describe(error)}`);
    }
  }

  /** @param {ConstructorParameters<typeof RequestError>} given */
  #error(...[message, details]) {
    return new RequestError(`${this.url.text}: ${message}`, details);
  }

  /** Closes its connections. A later request makes a new one. */
  disconnect() {
    this.#plain.destroy();
    this.#secure.destroy();
  }
}

/**
 * @param {number} status
 * @param {Prepared} request
 */
function advice(status, { token }) {
  if (status !== 401) return '';
  return token
    ? " (the token must be in the daemon's server.auth_file)"
    : " (no token was sent: set RING_DAEMON_TOKEN_FILE, or on the daemon's host join the group ring-daemon-workers)";
}

exports.Daemon = Daemon;
