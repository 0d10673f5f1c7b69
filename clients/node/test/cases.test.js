'use strict';
// The cases that all libraries share. Each file describes its form.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { FakeJobs, FakePool, FakeRing } = require('..');
const { DaemonChoice } = require('../lib/daemon-choice');
const { masked } = require('../lib/errors');
const { tokensOf } = require('../lib/fakes');
const { HASHES, Ring, RingKeeper } = require('../lib/ring');
const { parseUrl } = require('../lib/url');
const { WorkerRules } = require('../lib/worker-rules');

const QUIET = { logger: { warn() {} } };
const millis = seconds => Math.round(seconds * 1000);

/** step() gets the words before " =", the rest, a state, and those words as one text. It returns two values that must be equal, or nothing. */
function eachLine(file, step) {
  test(file, async () => {
    const text = fs.readFileSync(path.join(__dirname, '../../../ring-core/src/test/resources', file), 'utf8');
    const state = {};
    let checked = 0;
    for (const [index, line] of text.split('\n').entries()) {
      if (!line || line.startsWith('#')) continue;
      const [given, expected] = line.split(/ =>?(?: |$)/);
      const pair = await step(given.split(' '), expected, state, given);
      if (pair) assert.equal(pair[0], pair[1], `line ${index + 1}, "${line}", gives ${pair[0]}`);
      checked += Boolean(pair);
    }
    assert.ok(checked > 10, `only ${checked} cases`);
  });
}

const grants = text => new Map(text === '-' ? [] : text.split(',').map(it => [it.split(':')[0], Number(it.split(':')[1])]));
const pairs = object => Object.entries(object).map(it => it.join(':')).sort().join();

function shown({ waits, fields: { incarnation, previous, seen, released, failed, max } }) {
  const fields = Object.entries({ previous, seen, released: pairs(released), failed: pairs(failed), max });
  return [incarnation, ...fields.filter(([, it]) => it || it === 0).map(it => it.join('=')), ...(waits ? ['wait'] : [])].join(' ');
}

eachLine('client/worker.txt', ([time, event, ...values], expected, state) => {
  if (time === 'case' || time === 'election') return void (state.rules = new WorkerRules('w', 2000, time === 'case' ? 3 : 1));
  const [{ rules, request }, now] = [state, millis(time)];
  if (event === 'ask') return [rules.requestAt() > now ? 'later' : shown((state.request = rules.request(now))), expected];
  const events = {
    answer: (version, lease, hold, release) => rules.onAnswer(request, { version: +version, lease: millis(lease), hold: grants(hold), release: grants(release) }, now),
    refuse: status => rules.onFailure(request, status === '410', now),
    return: item => rules.onReturned(item, '', now),
    // A task reads leaseEnd in the thread that renews it, so it can't find the lease over unless the rules do.
    lapse: item => Object.assign(rules, { leaseEnd: now }).onReturned(item, '', now),
    fail: (item, reason = 'broken') => rules.onReturned(item, reason, now),
    leave: () => rules.leave(now),
    tick() {},
  };
  events[event](...values);
  const actions = rules.advance(now).map(it => `${it.kind} ${it.name}:${it.epoch}`);
  return [[...actions, ...(rules.isOver ? [rules.hasLeft ? 'left' : 'gave up'] : [])].join(', '), expected];
});

eachLine('client/choice.txt', ([begin, ...rest], expected, state) => {
  if (begin === 'case') return void (state.choice = Object.assign(new DaemonChoice(), { fallbacks: rest }));
  const [{ choice }, [result, lease]] = [state, rest[2].split(':')];
  const attempt = choice.attempt(rest[1] === 'waits', millis(begin));
  if (lease) choice.onLease(millis(begin), millis(lease));
  if (result === 'answer') choice.onAnswer(attempt);
  else if (result !== 'abort') choice.onMiss(attempt, result === 'overdue', millis(rest[0]));
  const { fallback, waits, overdueAfter = 0, isReturn } = attempt;
  return [`${fallback || 'own'} ${waits ? 3 : 0}s ${Math.round(overdueAfter) / 1000}${isReturn ? ' return' : ''}`, expected];
});

eachLine('client/kept-rings.txt', ([time, event, ...instances], expected, state) => {
  if (time === 'case') return void (state.keeper = new RingKeeper());
  const entries = instances.map(it => it.split(':')).map(([id, phase, status], i) => ({ id, state: phase, status, tokens: [i] }));
  state.keeper.update(new Ring(entries), event === 'ring', millis(time));
  return [state.keeper.inUse.serving.map(it => it.id).join() || '-', expected.split(' ')[0]];
});

eachLine('client/key-tokens.txt', (_words, _expected, _state, line) => {
  const [, tokens, key] = /^(.*?)=(.*)$/.exec(line);
  return [`${HASHES.fnv1a(key)} ${HASHES.mixed(key)}`, tokens];
});

eachLine('client/passwords.txt', (_words, expected, _state, text) => [masked(text), expected ?? text]);

eachLine('client/urls.txt', (_words, expected, _state, quoted) => {
  try {
    const url = parseUrl(JSON.parse(quoted));
    assert.doesNotMatch(url.text, /sesame/);
    return [`${url.isSecure ? 'https' : 'http'} ${url.host} ${url.port} ${url.path || '-'}`, expected];
  } catch (error) {
    assert.doesNotMatch(error.message, /sesame/);
    return ['refused', expected];
  }
});

eachLine('client/handover.txt', ([kind, ...values], expected, state) => {
  if (kind === 'tokens') {
    const tokens = Uint32Array.from(new Set(tokensOf(...values))).sort();
    return [`${tokens.length} ${tokens[0]} ${tokens.at(-1)} ${tokens.reduce((sum, it) => sum + it, 0)}`, expected];
  }
  if (kind === 'view') {
    const tokens = (id, text) => (text === 'derived' ? tokensOf('cache', id, 1) : (text.match(/\d+/g) ?? []).map(Number));
    state.ring = new Ring(values.map(it => it.split(':')).map(([id, , phase, status, , text]) => ({ id, state: phase, status, tokens: tokens(id, text) })));
  }
  return kind === 'count' && [state.ring.ownerAt(Number(values[0]))?.id ?? '-', expected.split(/[ ,]/)[0]];
});

/** Resolves to the result of the last call. A number among the calls is a pause in seconds. */
async function turns(job, ...calls) {
  const jobs = new FakeJobs(QUIET);
  let result;
  for (const call of calls) result = typeof call === 'number' ? jobs.advance(`${call}s`) : await jobs.once(job, () => {}, call);
  return result;
}

const register = (options, ring = 'cache') => new FakeRing(ring, QUIET).register(ring, options);
const date = seconds => (/\d/.test(seconds) ? new Date(1.8e12 + millis(seconds)) : undefined);
const FAKES = {
  job: name => turns(name, { every: '1h' }),
  period: every => turns('j', { every: `${every}s` }),
  turn: (first, pause, second) => turns('j', { every: `${first}s` }, Number(pause), { every: `${second}s` }),
  due: (every, ...calls) => turns('j', ...calls.map(it => it.split('/')).map(([due, next]) => ({ every: `${every}s`, due: date(due), next: date(next) }))),
  millis: due => turns('j', { every: '1h', due: new Date(Number(due)) }),
  ring: name => register({}, name),
  id: id => register({ id }),
  zone: zone => register({ zone }),
  label: (name, value) => register({ labels: { [name]: value } }),
  weight: weight => register({ weight: Number(weight) }),
  port: port => register({ port: Number(port) }),
  address: address => register({ address }),
  ttl: ttl => register({ ttl: `${ttl}s` }),
  item: name => new FakePool([name], QUIET),
  data: data => new FakePool([{ name: 'door', data }], QUIET),
};

eachLine('client/fakes.txt', async ([answer, kind, ...values]) => {
  if (kind === 'replicas') return undefined; // this library has none
  try {
    return [(await FAKES[kind](...values.map(it => it.split('*')).map(([text, times = 1]) => decodeURIComponent(text).repeat(times)))) ? 'accepted' : 'skipped', answer];
  } catch (error) {
    assert.match(error.message, /^ring-daemon: /);
    return ['refused', answer];
  }
});
