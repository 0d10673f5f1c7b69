'use strict';
// node-cron tells its coordinator neither the schedule nor the result, so both are taken from the task.
const { check, checkOptions } = require('./checks');
const { once } = require('./once');

/** @typedef {{ date: Date, execution: { startedAt?: Date, error?: unknown } }} Context */
/** @typedef {import('node:events').EventEmitter & { name: string, getStatus(): string }} Task */

/** One due time of a task, from the request for its turn until its end is reported. */
class Execution {
  #stop = new AbortController();
  /** @type {Context['execution'] | undefined} */
  #state;
  /** @type {(error: unknown) => void} */
  #fail = () => {};
  complete = () => {};

  #listeners = Object.entries({
    // This comes before maxRandomDelay, and startedAt is set after it.
    'execution:started': this.#ifOwn(state => (this.#state = state)),
    'execution:failed': this.#ifOwn(state => this.#fail(state.error)),
    // After a stop during that delay, onComplete never comes.
    'task:stopped': () => {
      this.#stop.abort();
      if (!this.#state?.startedAt) this.#fail(this.#stop.signal.reason);
    },
  });

  /**
   * @param {Task} task
   * @param {Date} date
   */
  constructor(task, date) {
    this.task = task;
    this.date = date;
  }

  /** @param {(state: Context['execution']) => void} listener */
  #ifOwn(listener) {
    return (/** @type {Context} */ context) => Number(new Date(context.date)) === Number(this.date) && listener(context.execution);
  }

  /**
   * @param {import('..').JobOptions} options
   * @param {() => void} onTurn lets node-cron start the task
   */
  async run(options, onTurn) {
    const { task, date } = this;
    const outcome = () =>
      new Promise((resolve, reject) => {
        this.complete = () => resolve(undefined);
        this.#fail = reject;
        onTurn();
      });
    for (const [event, listener] of this.#listeners) task.on(event, listener);
    try {
      return await once(task.name, outcome, { ...options, schedule: { task, date }, signal: this.#stop.signal });
    } finally {
      for (const [event, listener] of this.#listeners) task.off(event, listener);
    }
  }
}

/** @type {typeof import('..').coordinator} */
function coordinator(cron, options = {}) {
  check('the first argument of coordinator()', cron, ['the module node-cron', it => typeof it.getTasks === 'function']);
  checkOptions('coordinator', options);
  /** @type {Map<string, Execution>} */
  const executions = new Map();
  return {
    shouldRun: key =>
      new Promise((resolve, reject) => {
        const [, name, time] = /^(.*):(\d{4}-.*Z)$/s.exec(key) ?? [];
        const all = /** @type {Task[]} */ ([...cron.getTasks().values()]);
        const tasks = all.filter(it => it.name === name && it.getStatus() !== 'stopped');
        if (tasks.length !== 1) throw new Error(`ring-daemon: a job needs one task with its name, but node-cron has ${tasks.length} for ${key}`);
        const execution = new Execution(tasks[0], new Date(time));
        executions.set(key, execution);
        // An error after the turn was granted is the task's own, which node-cron has already logged.
        void execution
          .run(options, () => resolve(true))
          .then(resolve, reject)
          .finally(() => executions.delete(key));
      }),
    onComplete: key => executions.get(key)?.complete(),
  };
}

exports.coordinator = coordinator;
