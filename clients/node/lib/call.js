'use strict';
const { setMaxListeners } = require('node:events');
const { check } = require('./checks');
const { isStop } = require('./errors');
const { sleep } = require('./time');

/** @typedef {(item: import('..').Item) => unknown} Task */

/** One call of a task, for an item or a term. */
class Call {
  #controller = new AbortController();

  /**
   * @param {{ name: string, epoch: number, data?: string }} grant
   * @param {() => boolean} isLeased
   */
  constructor({ name, epoch, data }, isLeased) {
    const { signal } = this.#controller;
    setMaxListeners(0, signal); // a task may pass it to any number of requests
    const held = () => {
      if (!signal.aborted && !isLeased()) this.stop(); // after a blocked event loop, no timer has fired yet
      return !signal.aborted;
    };
    const wait = (millis = Infinity) => {
      check('the argument of wait()', millis, ['a number of milliseconds', it => typeof it === 'number' && !Number.isNaN(it)]);
      return sleep(millis, signal).then(held);
    };
    /** @type {import('..').Item} */
    this.item = { name, epoch, data, signal, held, wait };
  }

  /**
   * Rejects with the task's failure.
   * @param {Task} task
   */
  async run(task) {
    try {
      if (this.item.held()) await task(this.item); // the task before it may have blocked the event loop
    } catch (error) {
      if (!isStop(error, this.item.signal)) throw error;
    } finally {
      this.stop(); // ends what the task has left running with its signal
    }
  }

  stop() {
    this.#controller.abort();
  }
}

exports.Call = Call;
