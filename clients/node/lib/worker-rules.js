'use strict';
const { masked } = require('./errors');

const MAX_RELEASED = 256; // items in one request
const MAX_REASON = 100;
const EARLY_FAILURE = 10_000; // work that fails later isn't tried again
const MIN_GRANT = 1000; // a task that returns at once mustn't keep the leader busy
const LEAVE_PATIENCE = 10_000; // beyond the stop time
const MIN_REQUEST_GAP = 200;

/**
 * An item that this incarnation has got and not yet released. When its time is up, one that is
 * - waiting is started, for the first time or after a failure;
 * - stopping is stuck, because it has outlasted the stop time;
 * - finished is released.
 * @typedef {object} Task
 * @property {number} epoch
 * @property {'waiting' | 'running' | 'stopping' | 'stuck' | 'finished'} state
 * @property {number} until
 * @property {number} started
 * @property {number} failures
 * @property {string} [reason] why it was given up
 */

/** @typedef {{ kind: 'start' | 'stop' | 'overdue', name: string, epoch: number }} Action */
/** @typedef {ReturnType<WorkerRules['request']>} Renewal */
/** @typedef {{ version: number, lease: number, hold: Map<string, number>, release: Map<string, number>, data: Map<string, string> }} Answer */

/** @type {(task: Task, state: Task['state'], until?: number) => void} */
const enter = (task, state, until = Infinity) => void Object.assign(task, { state, until });

/** The loop of docs/pool-protocol.md, without I/O or a clock. After events, advance() says what to do. Times are milliseconds. */
class WorkerRules {
  leaseEnd = -Infinity; // until the incarnation's first answer
  /** @type {Answer | undefined} the last one that has counted for this incarnation */
  answer;
  hasNews = false; // the daemon should hear something at once

  #name;
  #stopTime;
  #attempts;
  #restarts = 0;
  /** @type {string | undefined} */
  #previous;
  #hasEnded = false; // the incarnation is over, and its work is stopping
  /** @type {Map<string, Task>} */
  #tasks = new Map();
  /** @type {Map<string, Task>} until the leader has taken them */
  #released = new Map();
  /** @type {Set<string>} items of earlier incarnations whose task hasn't returned */
  #orphans = new Set();
  #giveUpAt = Infinity; // finite once it leaves
  #hasGivenUp = false;
  #askAt = -Infinity; // unless there is news
  #retryAt = -Infinity; // even if there is news

  /**
   * @param {string} name random
   * @param {number} stopTime
   * @param {number} attempts of an item whose task fails
   */
  constructor(name, stopTime, attempts) {
    this.incarnation = name;
    this.#name = name;
    this.#stopTime = stopTime;
    this.#attempts = attempts;
  }

  get isLeaving() {
    return this.#giveUpAt < Infinity;
  }

  /** Whether only the DELETE remains. */
  get hasLeft() {
    return this.isLeaving && this.#tasks.size === 0 && this.#orphans.size === 0;
  }

  /** Whether it has left, or waits no longer for its tasks. In the second case it must not send the DELETE. */
  get isOver() {
    return this.hasLeft || this.#hasGivenUp;
  }

  /** @param {number} now */
  advance(now) {
    this.#checkLease(now);
    /** @type {Action[]} */
    const actions = [];
    for (const [name, task] of this.#tasks) {
      const isKept = !this.#hasEnded && !this.isLeaving && this.answer?.hold.get(name) === task.epoch;
      const kind = (isKept ? undefined : this.#recall(task, now)) ?? (task.until <= now ? this.#onTimeUp(name, task, now) : undefined);
      if (kind) actions.push({ kind, name, epoch: task.epoch });
    }
    this.#hasGivenUp = now >= this.#giveUpAt;
    if (this.#hasEnded && !this.isLeaving && [...this.#tasks.values()].every(task => task.state === 'stuck')) this.#beginIncarnation();
    return actions;
  }

  /**
   * @param {Task} task
   * @param {number} now
   */
  #recall(task, now) {
    if (task.state === 'waiting' || task.state === 'finished') enter(task, 'finished', now);
    if (task.state !== 'running') return undefined;
    enter(task, 'stopping', now + this.#stopTime);
    return 'stop';
  }

  /**
   * @param {string} name
   * @param {Task} task
   * @param {number} now
   */
  #onTimeUp(name, task, now) {
    if (task.state === 'stopping') {
      enter(task, 'stuck');
      return 'overdue';
    }
    if (task.state === 'finished') {
      this.#tasks.delete(name);
      this.#released.set(name, task);
      this.hasNews = true;
    } else if (this.#orphans.has(name)) {
      task.reason = "an earlier call for this item hasn't returned";
      enter(task, 'finished', now + MIN_GRANT);
    } else {
      task.started = now;
      enter(task, 'running');
      return 'start';
    }
    return undefined;
  }

  #beginIncarnation() {
    for (const name of this.#tasks.keys()) this.#orphans.add(name);
    this.#tasks.clear();
    this.#released.clear();
    this.#previous = this.incarnation;
    this.incarnation = `${this.#name}-${++this.#restarts}`;
    this.#hasEnded = false;
    this.leaseEnd = -Infinity;
    this.answer = undefined;
  }

  /** When advance() has something to do, unless an event comes first. */
  advanceAt() {
    let first = Math.min(this.answer && !this.#hasEnded ? this.leaseEnd : Infinity, this.#giveUpAt);
    for (const task of this.#tasks.values()) first = Math.min(first, task.until);
    return first;
  }

  /**
   * @param {string} name
   * @param {string} failure empty if the task has ended without one
   * @param {number} now
   */
  onReturned(name, failure, now) {
    const task = this.#tasks.get(name);
    if (this.#orphans.delete(name) || !task) return;
    if (task.state !== 'running') {
      enter(task, 'finished', now);
    } else if (failure && ++task.failures < this.#attempts && now - task.started < EARLY_FAILURE) {
      enter(task, 'waiting', now + task.failures * 1000);
    } else {
      task.reason = masked(failure).slice(0, MAX_REASON).toWellFormed();
      enter(task, 'finished', failure && this.#attempts > 1 ? now : task.started + MIN_GRANT);
    }
  }

  /** @param {number} now */
  leave(now) {
    this.hasNews ||= !this.isLeaving;
    this.#giveUpAt = Math.min(this.#giveUpAt, now + this.#stopTime + LEAVE_PATIENCE);
  }

  requestAt() {
    return this.#hasEnded || this.#hasGivenUp ? Infinity : Math.max(this.#retryAt, this.hasNews ? -Infinity : this.#askAt);
  }

  /** @param {number} now read before the request is sent */
  request(now) {
    const released = [...this.#released].slice(0, MAX_RELEASED);
    const isStopping = [...this.#tasks.values()].some(task => task.state === 'stopping');
    const waits = !this.hasNews && !isStopping && this.#released.size <= MAX_RELEASED;
    this.hasNews = false;
    this.#askAt = now + MIN_REQUEST_GAP;
    const fields = {
      incarnation: this.incarnation,
      previous: this.#orphans.size === 0 ? this.#previous : undefined, // it frees all items of that incarnation at once
      seen: this.answer?.version ?? 0,
      released: Object.fromEntries(released.map(([name, task]) => [name, task.epoch])),
      failed: Object.fromEntries(released.filter(([, task]) => task.reason).map(([name, task]) => [name, task.reason])),
      ...(this.isLeaving && { max: 0 }),
    };
    return { sent: now, waits, fields };
  }

  /**
   * @param {Renewal} request
   * @param {Answer} answer
   * @param {number} now
   */
  onAnswer(request, answer, now) {
    const { version, lease, hold, release } = answer;
    const seen = this.answer?.version ?? 0;
    this.#checkLease(now);
    if (this.#hasEnded || request.fields.incarnation !== this.incarnation || version < seen || request.sent + lease <= now) return;
    if (version > seen) this.#askAt = now; // the leader waits for the version to be repeated
    this.answer = answer;
    this.leaseEnd = Math.max(this.leaseEnd, request.sent + lease);
    for (const [name, { epoch }] of this.#released) {
      if (hold.get(name) !== epoch && release.get(name) !== epoch) this.#released.delete(name);
    }
    for (const [name, epoch] of [...hold, ...release]) {
      // advance() starts it, or releases it if it isn't to be held.
      if (!this.#tasks.has(name) && !this.#released.has(name)) this.#tasks.set(name, { epoch, state: 'waiting', until: now, started: now, failures: 0 });
    }
  }

  /**
   * @param {Renewal} request
   * @param {boolean} hasEnded whether the leader has ended that incarnation
   * @param {number} now
   */
  onFailure(request, hasEnded, now) {
    this.#hasEnded ||= hasEnded && request.fields.incarnation === this.incarnation;
    this.#retryAt = now + 250;
  }

  /**
   * The daemon doesn't accept the worker at present. Without a lease it keeps its incarnation, and so its `previous`.
   * @param {number} now
   */
  onRefusal(now) {
    this.#hasEnded ||= this.answer !== undefined;
    this.#retryAt = now + 1000;
  }

  /** @param {number} now */
  #checkLease(now) {
    this.#hasEnded ||= this.answer !== undefined && now >= this.leaseEnd;
  }
}

exports.WorkerRules = WorkerRules;
