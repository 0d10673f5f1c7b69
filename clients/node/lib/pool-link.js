'use strict';
const { Daemon } = require('./daemon');
const { DaemonChoice } = require('./daemon-choice');
const { RequestError, describe } = require('./errors');
const { now, sleep } = require('./time');
const { parseUrl } = require('./url');

const LIST_TIMEOUT = 60_000;
const MAX_FALLBACKS = 8;
const MAX_DELETES = 4;
const MAX_DELETE_TIME = 8000;

/** @typedef {import('./daemon-choice').Attempt} Attempt */
/** @typedef {import('./worker-rules').Renewal} Renewal */

/** @type {<T>(object?: Record<string, T>) => Map<string, T>} an item may be named "constructor" */
const mapOf = object => new Map(Object.entries(object ?? {}));

/** The requests of one worker or candidate. While its own daemon doesn't answer, they go to the fallbacks that it has named. */
class PoolLink {
  #choice = new DaemonChoice();
  /** @type {Map<string, Daemon>} */
  #fallbacks = new Map();
  #offer = ''; // what those were made of
  #host = ''; // what the own daemon calls its host
  #known = { digest: '', hold: new Map(), release: new Map(), data: new Map() }; // of the last answer that named the items
  /** @type {Attempt} the last one that was answered */
  #answered = { fallback: '', waits: false };
  #ownFailure = '';

  /**
   * @param {object} setup
   * @param {Daemon} setup.daemon
   * @param {string[]} setup.path of the worker
   * @param {object} setup.fields of each renewal
   * @param {import('..').ItemList} [setup.items] creates the pool
   * @param {import('./proof').Proof} setup.proof
   * @param {import('./errors').Log} setup.log
   */
  constructor({ daemon, path, fields, items, proof, log }) {
    this.daemon = daemon;
    this.path = path;
    this.fields = fields;
    this.items = items;
    this.proof = proof;
    this.log = log;
  }

  /**
   * Resolves to undefined if the own daemon is still away while a fallback answers.
   * @param {Renewal} renewal
   * @param {AbortSignal} signal
   * @returns {Promise<import('./worker-rules').Answer & { obstacle?: string } | undefined>}
   */
  async renew(renewal, signal) {
    if (this.items) {
      await this.daemon.ask({ method: 'POST', path: this.path.slice(0, 2), body: { items: this.items }, signal, timeout: LIST_TIMEOUT });
      this.items = undefined; // a pool that an operator deletes stays deleted
    }
    const attempt = this.#choice.attempt(renewal.waits, now());
    const answer = await this.#send(attempt, { ...this.#renewal(attempt, renewal), signal }).catch(error => {
      if (!attempt.isReturn || !this.#choice.isAway) throw error;
    });
    if (!answer) return undefined;
    if (!(answer.version > 0 && answer.leaseMillis >= 0)) throw new RequestError('the answer has no lease, so check the URL');
    this.#choice.onLease(renewal.sent, answer.leaseMillis);
    if (!attempt.fallback) {
      this.#learn(answer.fallback ?? {});
      this.proof.onOffer(answer.proofSocket);
    }
    if (!answer.unchanged) this.#known = { digest: answer.digest, hold: mapOf(answer.hold), release: mapOf(answer.release), data: mapOf(answer.data) };
    return { ...this.#known, version: answer.version, lease: answer.leaseMillis, obstacle: answer.obstacle };
  }

  /**
   * @param {Attempt} attempt
   * @param {Renewal} renewal
   */
  #renewal({ fallback, waits }, { fields }) {
    const query = { wait: waits ? '3s' : '0s', canFallBack: true, known: this.#known.digest, ...(!fallback && this.proof.query) };
    return { method: 'POST', path: this.path, query, body: { ...this.fields, ...fields, ...(fallback && { fallback: this.#host }) } };
  }

  /**
   * @param {Attempt} attempt
   * @param {string} incarnation
   */
  #deletion({ fallback }, incarnation) {
    return { method: 'DELETE', path: this.path, query: { incarnation, fallback: fallback && true } };
  }

  /** @param {Attempt} attempt */
  #daemonOf(attempt) {
    return this.#fallbacks.get(attempt.fallback) ?? this.daemon;
  }

  /**
   * A fallback's failure loses its status, so that it is never a refusal.
   * @param {Attempt} attempt
   * @param {import('./daemon').Request} request
   */
  async #send(attempt, request) {
    const daemon = this.#daemonOf(attempt);
    try {
      const answer = await daemon.ask({ ...request, timeout: attempt.overdueAfter });
      this.#onAnswer(attempt);
      return answer;
    } catch (thrown) {
      const error = RequestError.of(thrown);
      const isAnswer = error.is('worker-ended') || (!attempt.fallback && error.isFinal);
      if (isAnswer) this.#onAnswer(attempt);
      if (isAnswer || request.signal?.aborted) throw error;
      this.#choice.onMiss(attempt, error.isOverdue, now());
      daemon.disconnect(); // behind a load balancer, the next connection may reach another daemon
      if (attempt.fallback) throw new RequestError(`${this.#ownFailure}; the fallback ${error.message}`);
      this.#ownFailure = error.message;
      throw error;
    }
  }

  /** @param {Attempt} attempt */
  #onAnswer(attempt) {
    if (attempt.fallback && !this.#choice.isAway) this.log.warn(`uses the fallback ${attempt.fallback} until its own daemon answers: ${this.#ownFailure}`);
    if (attempt.fallback !== this.#answered.fallback) this.#daemonOf(this.#answered).disconnect();
    this.#answered = { ...attempt, waits: false };
    this.#choice.onAnswer(attempt);
  }

  /** @param {{ urls?: string[], host?: string }} named */
  #learn({ urls = [], host = '' }) {
    const offer = [this.daemon.isSecure, ...urls].join(' ');
    this.#host = host;
    if (offer === this.#offer) return;
    this.#offer = offer;
    this.#fallbacks.clear();
    for (const text of urls.slice(0, MAX_FALLBACKS)) {
      try {
        const url = parseUrl(text);
        if (this.daemon.isSecure && !url.isSecure) throw new Error(`${url.text} lacks https, which its own daemon has`);
        this.#fallbacks.set(url.text, new Daemon(url, this.daemon.credentials));
      } catch (error) {
        this.log.warn(`ignores one of pools.fallback_urls: ${describe(error)}`);
      }
    }
    this.#choice.fallbacks = [...this.#fallbacks.keys()];
  }

  /**
   * Tells the leader that all work has ended.
   * @param {string} incarnation
   */
  async leave(incarnation) {
    const deadline = now() + MAX_DELETE_TIME;
    for (let attempts = 1; ; attempts++) {
      const attempt = this.#choice.attempt(false, now());
      try {
        return await this.#send(attempt, this.#deletion(attempt, incarnation));
      } catch (error) {
        if (RequestError.of(error).isFinal || attempts === MAX_DELETES || now() >= deadline) throw error;
      }
      await sleep(250);
    }
  }

  /**
   * For the daemon that has answered last.
   * @param {Renewal} renewal
   * @param {boolean} leaves whether to send the DELETE of its incarnation instead
   */
  prepareLast(renewal, leaves) {
    const attempt = this.#answered;
    return this.#daemonOf(attempt).prepare(leaves ? this.#deletion(attempt, renewal.fields.incarnation) : this.#renewal(attempt, renewal));
  }

  close() {
    for (const daemon of [this.daemon, ...this.#fallbacks.values()]) daemon.disconnect();
  }
}

exports.PoolLink = PoolLink;
