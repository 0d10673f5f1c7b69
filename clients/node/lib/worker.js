'use strict';
const { randomUUID } = require('node:crypto');
const os = require('node:os');
const { threadId } = require('node:worker_threads');
const { Call } = require('./call');
const { checkCall, checkedItem, millis } = require('./checks');
const { Daemon } = require('./daemon');
const { Log, RequestError, causesOf, describe, stackOf } = require('./errors');
const { shared, supervise } = require('./exits');
const { PoolLink } = require('./pool-link');
const { Proof } = require('./proof');
const { nextTurn, now } = require('./time');
const { WorkerRules } = require('./worker-rules');

const MAX_SLEEP = 250; // timers stand still during a suspension
const AT_ONCE = 1000;

/** What differs between a candidate and a worker. */
const KINDS = {
  lead: { noun: 'election', members: 'candidates', attempts: 1 },
  work: { noun: 'pool', members: 'workers', attempts: 3 },
};

/** @param {string} place a pool or an election, in which this process may already have members */
function freeId(place) {
  const first = [os.hostname(), process.pid, threadId && `t${threadId}`].filter(Boolean).join('-');
  let id = first;
  for (let number = 2; shared.ids.has(`${place}/${id}`); number++) id = `${first}-${number}`;
  return id;
}

/** Does what its rules say. It runs on the event loop on purpose: a process whose loop hangs can't work, so it must lose its lease. */
class Worker {
  /** @type {string | undefined} */
  problem;

  /** @type {Map<string, Call>} */
  #calls = new Map();
  /** @type {{ waits: boolean, controller: AbortController, ended: Promise<void> } | undefined} the one under way */
  #request;
  #wake = () => {};
  #lastStart = Promise.resolve();
  #wasAccepted = false;
  #hasWarnedOfReturn = false;
  /** @type {RequestError | undefined} why it can't go on */
  #refusal;

  /**
   * @param {keyof typeof KINDS} call
   * @param {string} name
   * @param {import('./call').Task} task
   * @param {import('..').WorkOptions} options
   */
  constructor(call, name, task, options) {
    checkCall(call, name, task, options);
    const { noun, members, attempts } = KINDS[call];
    const { port, address, max, lease = '15s', stopTime = '2s', quickFailover, id = freeId(`${noun} ${name}`) } = options;
    this.task = task;
    this.options = options;
    this.log = new Log(`${noun} ${name}`, options);
    this.member = `${noun} ${name}/${id}`;
    this.rules = new WorkerRules(randomUUID(), millis(stopTime), attempts);
    this.proof = new Proof(quickFailover ? 'always' : undefined, () => {
      this.rules.hasNews = true;
      this.#wake();
    });
    this.link = new PoolLink({
      daemon: Daemon.find(options),
      path: [`${noun}s`, name, members, id],
      fields: { port, address, max, lease: `${millis(lease)}ms`, stopTime: `${millis(stopTime)}ms` },
      items: options.items?.map(checkedItem),
      proof: this.proof,
      log: this.log,
    });
  }

  /** @param {AbortSignal} signal */
  async run(signal) {
    if (signal.aborted) return;
    signal.addEventListener('abort', () => this.#leave());
    shared.ids.add(this.member);
    try {
      await this.#loop();
      await this.#finish();
    } finally {
      shared.ids.delete(this.member);
      this.link.close();
    }
  }

  #leave() {
    this.rules.leave(now());
    this.#advance();
    this.#wake();
  }

  async #loop() {
    const { rules } = this;
    for (this.#advance(); !rules.isOver; this.#advance()) {
      if (rules.hasNews && this.#request?.waits) this.#request.controller.abort();
      const askAt = () => (this.#request || this.#refusal ? Infinity : rules.requestAt());
      if (askAt() <= now()) this.#ask();
      await this.#sleepUntil(Math.min(rules.advanceAt(), askAt()));
    }
    this.#request?.controller.abort();
    await this.#request?.ended;
  }

  /**
   * Or until an event. Those of one turn of the event loop then share one pass over all items.
   * @param {number} time
   */
  async #sleepUntil(time) {
    let timer;
    await new Promise(resolve => {
      this.#wake = () => resolve(undefined);
      timer = setTimeout(resolve, Math.max(0, Math.min(MAX_SLEEP, time - now())));
    });
    clearTimeout(timer);
    await nextTurn();
  }

  async #finish() {
    if (!this.rules.hasLeft) throw this.log.error('a task ignores its signal, and still runs. Others take over when the lease has ended');
    this.proof.close();
    if (this.#refusal) throw this.log.error(this.#refusal.message, this.#refusal);
    await this.link.leave(this.rules.incarnation).catch(error => {
      if (this.rules.answer) this.log.warn(`can't leave, so others take over only when the lease has ended: ${describe(error)}`);
    });
  }

  #advance() {
    const { incarnation } = this.rules;
    for (const { kind, name, epoch } of this.rules.advance(now())) {
      if (kind === 'start') void this.#start(name, epoch);
      else if (kind === 'stop') this.#calls.get(name)?.stop();
      else this.log.warn(`the task for ${name} has outlasted stopTime, which delays its move. End it when its signal fires`);
    }
    if (incarnation !== this.rules.incarnation) {
      this.log.warn(`the lease has ended, so it joins again: ${this.problem ?? 'the event loop was blocked, or the process frozen or evicted'}`);
    }
  }

  /**
   * @param {string} name
   * @param {number} epoch
   */
  async #start(name, epoch) {
    const call = new Call({ name, epoch, data: this.rules.answer?.data.get(name) }, () => now() < this.rules.leaseEnd);
    this.#calls.set(name, call);
    // One task starts in each turn of the event loop, so that renewals go on while many begin with synchronous work.
    await (this.#lastStart = this.#lastStart.then(nextTurn));
    let failure = '';
    try {
      await call.run(item => this.#runTask(item));
    } catch (error) {
      failure = (describe(error) + causesOf(error, ': ')).trim().split('\n')[0] || 'Error';
      this.log.warn(`the task for ${name} has failed: ${stackOf(error)}`);
    }
    this.#calls.delete(name);
    this.rules.onReturned(name, failure, now());
    this.#wake();
  }

  /** @param {import('..').Item} item */
  async #runTask(item) {
    const { task } = this;
    const began = now();
    await task(item);
    if (item.held() && now() - began < AT_ONCE && !this.#hasWarnedOfReturn) {
      this.#hasWarnedOfReturn = true;
      this.log.warn(`the task for ${item.name} has returned at once, so another process may take over. Is an await missing?`);
    }
  }

  #ask() {
    const renewal = this.rules.request(now());
    const controller = new AbortController();
    const ended = this.#renew(renewal, controller.signal).finally(() => {
      this.#request = undefined;
      this.#wake();
    });
    this.#request = { waits: renewal.waits, controller, ended };
  }

  /**
   * @param {import('./worker-rules').Renewal} renewal
   * @param {AbortSignal} signal
   */
  async #renew(renewal, signal) {
    try {
      const answer = await this.link.renew(renewal, signal);
      if (!answer) return;
      this.#wasAccepted = true;
      this.problem = answer.obstacle && `it doesn't lead: ${answer.obstacle}`;
      if (!this.problem) this.log.reset();
      this.rules.onAnswer(renewal, answer, now());
    } catch (error) {
      if (!signal.aborted) this.#onFailure(renewal, RequestError.of(error));
    }
    if (!this.#refusal) this.log.warnOnce(this.problem);
  }

  /**
   * @param {import('./worker-rules').Renewal} renewal
   * @param {RequestError} error
   */
  #onFailure(renewal, error) {
    if (error.is('worker-ended')) return this.rules.onFailure(renewal, true, now());
    this.problem = error.message;
    // A token that has been accepted before may only be in the middle of a rotation.
    const isRefusal = [400, 422].includes(error.status) || error.is('unknown-pool') || error.is('worker-id-taken') || (error.isFinal && !this.#wasAccepted);
    if (!isRefusal) return this.rules.onFailure(renewal, false, now());
    if (this.options.keepTrying && error.status !== 400) return this.rules.onRefusal(now());
    this.#refusal = error;
    return this.#leave();
  }

  /** A child outlasts the process. A stop time that was set stands for other such work, such as a statement in a database. */
  #endsWithProcess() {
    const { quickFailover, stopTime } = this.options;
    return quickFailover ?? !(stopTime || process.getActiveResourcesInfo().includes('ProcessWrap'));
  }

  /**
   * An exit with an error counts as a crash. If work may outlast the process, the worker only says that it is leaving, and its lease decides.
   * @type {import('./exits').LastRequest}
   */
  lastRequest = code => {
    const isIdle = this.#calls.size === 0;
    if (!this.#wasAccepted || (code !== 0 && !this.rules.isLeaving)) return undefined;
    this.rules.leave(now());
    return this.link.prepareLast(this.rules.request(now()), isIdle || this.#endsWithProcess());
  };
}

/**
 * @param {ConstructorParameters<typeof Worker>} given
 * @returns {import('..').Participation}
 */
function join(...given) {
  try {
    const worker = new Worker(...given);
    const ended = supervise({ signal: worker.options.signal, log: worker.log, lastRequest: worker.lastRequest }, signal => worker.run(signal));
    return Object.defineProperty(ended, 'problem', { get: () => worker.problem });
  } catch (error) {
    return Promise.reject(error);
  }
}

/** @type {typeof import('..').lead} */
const lead = (name, task, options = {}) => join('lead', name, task, options);

/** @type {typeof import('..').work} */
const work = (name, task, options = {}) => join('work', name, task, options);

exports.lead = lead;
exports.work = work;
