'use strict';
// Stops the running calls when the process is told to stop, or exits. It listens only while there are any,
// because a listener keeps SIGTERM from ending a process whose event loop hangs.
const cluster = /** @type {import('node:cluster').Cluster} */ (/** @type {unknown} */ (require('node:cluster')));
const { randomUUID } = require('node:crypto');
const { constants } = require('node:os');
const { describe } = require('./errors');
const { sendAndBlock } = require('./thread');

const SIGNALS = ['SIGTERM', 'SIGINT']; // pm2 sends SIGINT
const MAX_STOP = 30_000;
const MAX_LAST_REQUESTS = 3000;

/** @typedef {(exitCode: number) => import('./daemon').Prepared | undefined} LastRequest */
/** @typedef {{ stop(): void, lastRequest: LastRequest, ended?: Promise<unknown> }} Call */

const initial = {
  /** @type {Set<Call>} */
  calls: new Set(),
  /** @type {Set<string>} of the workers and candidates that run, each with its pool or election */
  ids: new Set(),
  processName: randomUUID(),
  isStopping: false,
  shutdowns: 0,
  listen,
};

/**
 * Shared by all copies of the package, so it may only gain fields. Each copy would otherwise leave the exit to the other's listener.
 * @type {typeof initial}
 */
const shared = (Object(process)[Symbol.for('ring-daemon')] ??= initial);

/** The package signal-exit, too, ends the process only if nobody else listens. */
const passiveListeners = () =>
  (Object(globalThis)[Symbol.for('signal-exit emitter')]?.count ?? 0) + (Object(process).__signal_exit_emitter__?.count ?? 0);

/** @param {NodeJS.Signals} signal */
async function onSignal(signal) {
  const isAlone = process.listenerCount(signal) - passiveListeners() <= 1;
  const exit = () => process.exit(128 + constants.signals[signal]);
  shared.isStopping = true;
  if (isAlone) setTimeout(exit, MAX_STOP);
  await shutdown();
  if (!isAlone) return;
  // The program first sees that its calls have ended.
  setImmediate(() => {
    process.kill(process.pid, signal);
    setTimeout(exit, 200); // process 1 survives its own signal
  });
}

/** @param {number} code */
function onExit(code) {
  const requests = [...shared.calls].flatMap(call => call.lastRequest(code) ?? []);
  shared.calls.forEach(call => call.stop()); // this ends the children that were spawned with a task's signal
  if (requests.length > 0) sendAndBlock(requests, MAX_LAST_REQUESTS);
}

/** @param {boolean} isOn */
function listen(isOn) {
  /** @type {import('node:events').EventEmitter} */
  const events = process;
  const change = isOn ? 'prependListener' : 'off'; // first, to count a listener of process.once() before it goes
  for (const signal of SIGNALS) events[change](signal, onSignal);
  events[change]('exit', onExit);
  if (cluster.isWorker) events[change]('disconnect', shutdown);
}

/**
 * Runs body(signal). That signal fires with the caller's, at shutdown(), and at SIGTERM or SIGINT.
 * @template T
 * @param {{ signal?: AbortSignal, log: import('./errors').Log, lastRequest?: LastRequest }} options
 * @param {(signal: AbortSignal) => Promise<T>} body
 */
async function supervise({ signal, log, lastRequest }, body) {
  const controller = new AbortController();
  /** @type {Call} */
  const call = {
    stop: () => controller.abort(),
    lastRequest(code) {
      try {
        return lastRequest?.(code);
      } catch (error) {
        log.warn(`can't report the exit: ${describe(error)}`);
        return undefined;
      }
    },
  };
  const isStopping = shared.isStopping || shared.shutdowns > 0 || (cluster.isWorker && !process.connected);
  if (isStopping) log.warn('nothing is started, because this process was told to stop');
  if (isStopping || signal?.aborted) call.stop();
  signal?.addEventListener('abort', call.stop);
  if (shared.calls.add(call).size === 1) shared.listen(true);
  const ended = body(controller.signal).finally(() => {
    signal?.removeEventListener('abort', call.stop);
    shared.calls.delete(call);
    if (shared.calls.size === 0) shared.listen(false);
  });
  call.ended = ended;
  return ended;
}

/** @type {typeof import('..').shutdown} */
async function shutdown() {
  shared.shutdowns++;
  shared.calls.forEach(call => call.stop());
  await Promise.allSettled([...shared.calls].map(call => call.ended));
  shared.shutdowns--;
}

exports.isClusterWorker = cluster.isWorker;
exports.shared = shared;
exports.shutdown = shutdown;
exports.supervise = supervise;
