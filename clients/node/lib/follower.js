'use strict';
const { RequestError } = require('./errors');
const { HASHES, Ring, RingKeeper } = require('./ring');
const { now, roughlyNow, sleep } = require('./time');

const MAX_SILENCE = 25_000; // a daemon sends something every 10 s
const MAX_LINE = 64 << 20;
const AGE_BEYOND_GRACE = 10_000;

/** @param {AsyncIterable<string>} stream */
async function* linesOf(stream) {
  let unfinished = '';
  for await (const text of stream) {
    const lines = text.split('\n');
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? '';
    if (unfinished.length > MAX_LINE) throw new Error('an event of the daemon is too long');
    yield* lines;
  }
}

/** Keeps a ring up to date from the daemon's events (docs/client-protocol.md). */
class Follower {
  views = new RingKeeper();
  /** @type {string | undefined} why it has no connection */
  problem = "the daemon hasn't sent the ring yet";
  /** @type {RequestError | undefined} the latest */
  failure;

  #restartGrace = 0;

  /** Whether the latest view may still decide which keys this process has. */
  get isCurrent() {
    return roughlyNow() - this.views.heardAt < (this.problem ? 0 : MAX_SILENCE) + this.#restartGrace + AGE_BEYOND_GRACE;
  }

  /**
   * @param {import('./daemon').Daemon} daemon
   * @param {string} ring
   * @param {import('./errors').Log} log
   * @param {AbortSignal} signal
   */
  async follow(daemon, ring, log, signal) {
    const query = { tokens: true, keyHashes: Object.keys(HASHES).join() };
    while (!signal.aborted) {
      try {
        await this.#read(await daemon.open({ method: 'GET', path: ['rings', ring], query, accept: 'text/event-stream', timeout: MAX_SILENCE, signal }), log);
        this.problem = 'the daemon has stopped sending the ring';
      } catch (thrown) {
        const error = RequestError.of(thrown);
        this.failure = error;
        this.problem = `can't follow the ring: ${error.message}`;
        if (!signal.aborted && !error.is('unknown-ring')) log.warnOnce(this.problem); // the next renewal creates it again
      }
      await sleep(100 + Math.random() * 300, signal);
    }
  }

  /**
   * @param {AsyncIterable<string>} stream
   * @param {import('./errors').Log} log
   */
  async #read(stream, log) {
    let event = '';
    for await (const line of linesOf(stream)) {
      if (line.startsWith('event:')) event = line.slice('event:'.length).trim();
      const data = line.startsWith('data:') && (event === 'ring' || event === 'change') && JSON.parse(line.slice('data:'.length));
      if (data && event === 'ring') {
        this.views.update(new Ring([], data.keyHash).changed(data), true, now());
        this.#restartGrace = data.restartGraceMillis;
        this.problem = undefined;
        log.reset();
      } else if (!this.problem) {
        this.views.update(data ? this.views.latest.changed(data) : this.views.latest, false, now());
      }
    }
  }
}

exports.Follower = Follower;
