'use strict';

const MAX_HOLD = 2000; // for so long a daemon holds a request that waits
const RETURN_PAUSE = 5000;
const OVERDUE = 1000;
const MAX_OVERDUE = 8000;
const MAX_LATE = 14;
const SHORT_LEASE = 10_000;

/**
 * @typedef {object} Attempt
 * @property {string} fallback a URL; empty for the own daemon
 * @property {boolean} waits
 * @property {number} [overdueAfter] missing if there is nobody else to ask
 * @property {boolean} [isReturn] it tries the own daemon while a fallback answers, so a miss is no problem
 */

/** Chooses between a worker's own daemon and its fallbacks (docs/pool-protocol.md, "Fallbacks"), without I/O or a clock. */
class DaemonChoice {
  /** @type {string[]} */
  fallbacks = [];
  isAway = false; // the last answer came from a fallback

  #nextFallback = 0;
  #misses = 0; // attempts in a row without an answer
  #late = 0; // grows with each overdue attempt and shrinks with each answer, so that a slow cluster still gets through
  #returnAt = -Infinity;
  #shortLeaseEnd = -Infinity;

  /**
   * @param {boolean} mayWait
   * @param {number} now
   * @returns {Attempt}
   */
  attempt(mayWait, now) {
    if (this.fallbacks.length === 0) return { fallback: '', waits: mayWait };
    const stays = this.isAway && this.#misses === 0;
    const isReturn = stays && now >= this.#returnAt;
    const isOwn = this.#misses % 3 === 0 && (isReturn || !stays);
    if (isOwn) this.#returnAt = now + RETURN_PAUSE;
    const waits = mayWait && this.#misses === 0 && !isReturn;
    let overdueAfter = Math.min(MAX_OVERDUE, (waits ? MAX_HOLD : 0) + OVERDUE + 500 * this.#late);
    const left = this.#shortLeaseEnd - now; // one silent daemon must not use up a short lease
    if (left > 0) overdueAfter = Math.min(overdueAfter, waits ? Math.max(1200, left / 3) : Math.max(400, left / 5));
    return { fallback: isOwn ? '' : this.fallbacks[this.#nextFallback % this.fallbacks.length], waits, overdueAfter, isReturn };
  }

  /**
   * @param {number} sent
   * @param {number} length
   */
  onLease(sent, length) {
    this.#shortLeaseEnd = length < SHORT_LEASE ? sent + length : -Infinity;
  }

  /** @param {Attempt} attempt */
  onAnswer(attempt) {
    this.isAway = attempt.fallback !== '';
    this.#misses = 0;
    this.#late = Math.max(0, this.#late - 1);
  }

  /**
   * @param {Attempt} attempt
   * @param {boolean} isOverdue
   * @param {number} now
   */
  onMiss(attempt, isOverdue, now) {
    this.#misses++;
    if (isOverdue) this.#late = Math.min(MAX_LATE, this.#late + 1);
    if (attempt.fallback) this.#nextFallback++;
    else this.#returnAt = now + RETURN_PAUSE; // from its end, or slow attempts would crowd out the renewals
  }
}

exports.DaemonChoice = DaemonChoice;
