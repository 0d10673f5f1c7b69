'use strict';
// Requests that can't rely on the event loop: the renewals of runs, and the last ones at process.exit().
const { Worker } = require('node:worker_threads');
const { describe } = require('./errors');
const { END_CHECKED } = require('./owner');

// A text, because bundlers leave a second file behind, and rewrite functions.
const SOURCE = `
const { parentPort, workerData } = require('node:worker_threads');
const runs = new Map();
const endChecked = ${END_CHECKED};

const send = ({ options, body, isSecure, isLoopback, checksOwner }) => new Promise((resolve, reject) => {
  const anyName = isLoopback && { checkServerIdentity() {} };
  const sent = require(isSecure ? 'node:https' : 'node:http').request({ ...options, ...anyName, agent: false, timeout: 5000 });
  sent.on('response', answer => answer.setEncoding('utf8').take(16).toArray().then(parts => resolve([answer.statusCode, parts.join('')]), reject));
  sent.on('timeout', () => sent.destroy(new Error('no answer'))).on('error', reject);
  endChecked(sent, { body, checksOwner });
});

async function renew(request) {
  const [status, text] = await send(request);
  const fs = require('node:fs');
  if (status === 401 && request.tokenFile && fs.statSync(request.tokenFile).isFile()) {
    request.options.headers.authorization = 'Bearer ' + fs.readFileSync(request.tokenFile, 'utf8').trim();
  }
  const { warning, detail = 'status ' + status } = text.startsWith('{') ? JSON.parse(text) : {};
  if (status !== 200 && !warning) throw new Error(detail);
  return warning;
}

async function keepRenewing(id, lastWarning) {
  if (!runs.has(id)) return;
  const warning = await renew(runs.get(id)).catch(error => "the run goes on, but isn't renewed: " + (error.message || error.code));
  if (warning && warning !== lastWarning) parentPort.postMessage({ id, warning });
  setTimeout(keepRenewing, 1000, id, warning);
}

parentPort.on('message', ({ id, request }) => {
  if (!request) return runs.delete(id);
  if (!runs.has(id)) setTimeout(keepRenewing, 1000, id);
  runs.set(id, request);
});

if (workerData) {
  Promise.allSettled(workerData.requests.map(send)).then(() => {
    Atomics.store(workerData.done, 0, 1);
    Atomics.notify(workerData.done, 0);
  });
}`;

const REFRESH = 5000;

/** @type {Map<string, import('./errors').Log>} by the holder of each run that is being renewed */
const logs = new Map();
/** @type {Worker | undefined} serves all runs, and ends with the last */
let renewer;

/**
 * Without execArgv and env, the thread would run the application's --require and --import again.
 * @param {object} [workerData]
 */
const start = workerData => new Worker(SOURCE, { eval: true, execArgv: [], env: {}, workerData });

function startRenewer() {
  const thread = start().on('message', ({ id, warning }) => logs.get(id)?.warnOnce(warning));
  return thread.on('error', error => {
    if (renewer === thread) renewer = undefined; // the next refresh starts another
    logs.forEach(log => log.warnOnce(`the thread that renews the run has failed: ${describe(error)}`));
  });
}

/**
 * Sends a request every second, until the returned function is called.
 * @param {string} id
 * @param {() => import('./daemon').Prepared} prepare called regularly, because tokens and certificates may change
 * @param {import('./errors').Log} log
 */
function keepRenewing(id, prepare, log) {
  const refresh = () => {
    try {
      (renewer ??= startRenewer()).postMessage({ id, request: prepare() });
    } catch (error) {
      log.warnOnce(`the run goes on, but may not be renewed: ${describe(error)}`);
    }
  };
  logs.set(id, log);
  refresh();
  const timer = setInterval(refresh, REFRESH);
  return () => {
    clearInterval(timer);
    logs.delete(id);
    renewer?.postMessage({ id });
    if (logs.size > 0) return;
    void renewer?.terminate();
    renewer = undefined;
  };
}

/**
 * @param {import('./daemon').Prepared[]} requests
 * @param {number} timeout
 */
function sendAndBlock(requests, timeout) {
  const done = new Int32Array(new SharedArrayBuffer(4));
  start({ requests, done });
  Atomics.wait(done, 0, 0, timeout);
}

exports.keepRenewing = keepRenewing;
exports.sendAndBlock = sendAndBlock;
