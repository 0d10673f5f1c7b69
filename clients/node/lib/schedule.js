'use strict';
// Takes the due time, the next one and the period from the packages node-cron and cron, without loading them.
const { millis } = require('./checks');

const MAX_PERIOD = millis('366d');
// All processes must name the same period, whenever they have started. So it is that of the times after a fixed date.
const ORIGIN = Date.UTC(2026, 0, 1);
const MAX_SAMPLES = 64; // few, because each blocks the event loop for some milliseconds
const HORIZON = 2 * MAX_PERIOD; // cron throws beyond eight years
const MAX_EARLY = 100; // a timer may fire a little before its time

/** @typedef {(time: number) => number} After gives the first time of a schedule after another */
/** @typedef {{ every: number, due?: number, next?: number }} Times in milliseconds */

/** @type {WeakMap<object, number>} */
const periods = new WeakMap();

/**
 * @param {object} schedule
 * @param {After} after
 */
function shortestPause(schedule, after) {
  let shortest = periods.get(schedule);
  if (shortest) return shortest;
  shortest = MAX_PERIOD;
  for (let count = 0, time = after(ORIGIN); count < MAX_SAMPLES && time < ORIGIN + HORIZON && shortest > 1000; count++) {
    const next = after(time);
    shortest = Math.min(shortest, next - time);
    time = next;
  }
  periods.set(schedule, shortest);
  return shortest;
}

/**
 * The last time of a schedule that has come.
 * @param {After} after
 */
function latest(after) {
  const present = Date.now() + MAX_EARLY;
  let back = 1000;
  while (after(present - back) > present) back *= 2;
  let from = present - back;
  for (let step = back / 2; step >= 1000; step /= 2) {
    if (after(from + step) <= present) from += step;
  }
  return after(from);
}

/**
 * @param {any} schedule
 * @returns {Times}
 */
function timesOfSchedule(schedule) {
  const matcher = schedule.task?.timeMatcher;
  if (matcher?.getNextMatch) {
    /** @type {After} */
    const after = time => Number(matcher.getNextMatch(new Date(time)));
    const [every, due] = [shortestPause(matcher, after), Number(schedule.date)];
    return schedule.execution?.reason === 'invoked' ? { every } : { every, due, next: after(due) };
  }
  if (schedule.cronTime && !schedule.cronTime.realDate) {
    const { zone } = schedule.nextDate();
    /** @type {After} */
    const after = time => Number(schedule.cronTime.getNextDateFrom(new Date(time), zone));
    const due = latest(after); // lastDate() is the time of the call, which differs between processes
    return { every: shortestPause(schedule.cronTime, after), due, next: after(due) };
  }
  throw new TypeError('ring-daemon: schedule must be the context of a task of node-cron 4, or a CronJob that repeats. For others, give every and due');
}

/**
 * @param {{ every?: string, due?: Date, next?: Date, schedule?: object }} options each already checked by itself
 * @returns {Times}
 */
function timesOf({ every, due, next, schedule }) {
  if (schedule && (due || next)) throw new TypeError('ring-daemon: give either schedule, or due and next');
  if (schedule) return { ...timesOfSchedule(schedule), ...(every && { every: millis(every) }) };
  if (!every) throw new TypeError("ring-daemon: once() needs a schedule, or every with a unit, as in { every: '1h' }");
  if (next && !(due && next > due)) throw new TypeError('ring-daemon: next needs due, and must be later');
  return { every: millis(every), due: due?.getTime(), next: next?.getTime() };
}

exports.timesOf = timesOf;
