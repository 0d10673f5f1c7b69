'use strict';
// Programs beside a real daemon. OnceCasesIT has the cases of once() that all libraries share.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { test } = require('node:test');
const { PROJECT, until, useDaemon, write } = require('./harness');

const daemon = useDaemon();
const causes = async place => ((await daemon.get(`${place}/events`)).events ?? []).map(it => it.cause).filter(Boolean);
const firstCause = place => until(async () => (await causes(place)).at(-1));
const ended = job => until(async () => (await daemon.runs(job)).findLast(it => it.state !== 'running'));

test('a blocked event loop keeps its run, and loses its term', async () => {
  const blocked = daemon.run(`
    await lead('blocked', term => once('blocked', () => {
      console.log('begun');
      blockUntil('unblock');
      console.log('held', term.held());
    }, { every: '1h' }), { lease: '25s', stopTime: '10s' });`);
  await blocked.says('begun');
  await daemon.run(`await lead('blocked', hold);`).says('begun');
  write('unblock');
  await blocked.says('held false');
  const { state, unrenewed } = await ended('blocked');
  assert.deepEqual([state, unrenewed], ['succeeded', false]);
});

test('a killed leader with quickFailover is followed before its lease ends', async () => {
  const leader = daemon.run(`await lead('killed', hold, { lease: '10m', quickFailover: true });`);
  await leader.says('begun');
  leader.signal('SIGKILL');
  await daemon.run(`await lead('killed', hold);`).says('begun');
});

for (const [name, end] of [['crashes', `process.kill(process.pid, 'SIGKILL')`], ['exits', 'process.exit(0)']]) {
  test(`a leader that ${name} while its child runs is followed only after its lease`, async () => {
    const leader = daemon.run(`
      import { spawn } from 'node:child_process';
      await lead('${name}', async () => {
        spawn('sleep', ['3'], { stdio: 'ignore' });
        await sleep(1000);
        ${end};
      }, { lease: '8s' });`);
    await leader.ends();
    assert.equal(await firstCause(`elections/${name}`), 'lease ended');
  });
}

for (const [name, setup, result] of [
  ['no-handler', `setInterval(() => {}, 1000);`, 'SIGTERM'],
  ['own-handler', `process.once('SIGTERM', () => {});`, '0'],
  ['exit', `process.on('SIGTERM', () => process.exit(0));`, '0'],
  ['signal-exit', `(await import('signal-exit')).onExit(() => {}); setInterval(() => {}, 1000);`, 'SIGTERM'],
  ['second-copy', `(await import('./copy/index.js')).lead('of-copy', term => term.wait()); setInterval(() => {}, 1000);`, 'SIGTERM'],
]) {
  test(`SIGTERM ends all calls: ${name}`, async () => {
    fs.cpSync(`${PROJECT}/node_modules/ring-daemon`, `${PROJECT}/copy`, { recursive: true });
    const program = daemon.run(`${setup}
      await register('${name}');
      await Promise.all([
        lead('${name}', hold, { lease: '10m' }),
        work('${name}', hold, { items: ['__proto__'], lease: '10m' }),
        once('${name}', ({ signal }) => sleep(1e9, console.log('begun run'), { signal }), { every: '1h' }),
      ]);`);
    for (const each of ['leader', '__proto__', 'run']) await program.says(`begun ${each}`);
    program.signal('SIGTERM');
    assert.equal(await program.ends(), result, program.output);
    assert.deepEqual([await firstCause(`elections/${name}`), await firstCause(`pools/${name}`), (await ended(name)).state], ['left', 'left', 'stopped']);
    await until(async () => !(await daemon.get(`rings/${name}`)).instances?.length);
  });
}

test('a refusal rejects, unless the worker keeps trying, and no password is shown', async () => {
  const program = daemon.run(`
    await work('late', hold).catch(error => console.log('rejected', error.message));
    await work('late', async item => { throw new Error(item.data); }, { keepTrying: true });`);
  await until(() => /rejected.*There is no pool late[^]*There is no pool late/.test(program.output));
  await daemon.ask('PUT', 'pools/late', {}, { items: [{ name: 'rtsp://a:sesame@door', data: 'postgres://app:sesame@db' }] });
  assert.match(await until(async () => (await daemon.get('pools/late')).items?.[0].reason), /app:\*\*\*@db/);
  assert.doesNotMatch(program.output, /sesame/);
});

test('without its daemon, a worker turns to a fallback, and a ring is kept', async () => {
  const proxy = await daemon.proxy();
  const program = daemon.run(
    `const me = await register('kept', { id: 'me' });
    work('fallback', hold, { items: ['door'], lease: '10m' });
    while (me.isMine('key')) await sleep(50);
    console.log('owner', me.owner('key').id, me.problem);`,
    proxy.env,
  );
  await program.says('begun door');
  proxy.cut();
  await program.says('uses the fallback');
  await daemon.ask('PATCH', 'pools/fallback', {}, { add: ['yard'] });
  await program.says('begun yard');
  await program.says("owner me can't renew");
  assert.doesNotMatch(program.output, /^ended/m);
  program.signal('SIGINT');
  assert.equal(await firstCause('pools/fallback'), 'left');
});

test("owners are the daemon's", async () => {
  const keys = Array.from({ length: 300 }, (_, i) => `Straße/${i}😀`);
  const program = daemon.run(`
    const all = [];
    for (const weight of [1, 2, 3]) all.push(await register('owners', { weight, ttl: '10m' }));
    const keys = ${JSON.stringify(keys)};
    while (keys.some(key => all.filter(it => it.isMine(key)).length !== 1 || all[0].owner(key).id !== all[2].owner(key).id)) await sleep(50);
    console.log(JSON.stringify(keys.map(key => all[0].owner(key).id)));`);
  const [owners] = await until(() => /^\[.*\]$/m.exec(program.output));
  const { results } = await daemon.ask('POST', 'rings/owners/owners', {}, { keys, operation: 'live' });
  assert.deepEqual(JSON.parse(owners), results.map(it => it.instances[0].id));
  assert.equal(new Set(JSON.parse(owners)).size, 3);
});

test('a gateway follows a ring, and a server that has left names the next owner', async () => {
  const program = daemon.run(`
    const gateway = await follow('gated');
    console.log('before', gateway.problem);
    const [other, me] = [await register('gated', { id: 'other', ttl: '10m' }), await register('gated', { id: 'me', ttl: '10m' })];
    const owners = ring => [...new Set([...'abcdefghijklmnop'].map(key => ring.owner(key).id))].sort().join();
    while (gateway.problem || owners(gateway) !== 'me,other') await sleep(50);
    const left = me.leave();
    console.log('after', owners(me));
    while (owners(gateway) !== 'other') await sleep(50);
    await Promise.all([left, other.leave(), gateway.close()]);`);
  assert.equal(await program.ends(), '0', program.output);
  assert.match(program.output, /before can't follow the ring[^]*after other\n/);
});

test('a thousand items start once, although that takes longer than the lease', async () => {
  const program = daemon.run(`
    let starts = 0;
    await work('thousand', async item => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      if (++starts === 1000) console.log('all run');
      await item.wait();
    }, { items: Array.from({ length: 1000 }, (_, i) => 'item-' + i) });`);
  await program.says('all run');
  assert.doesNotMatch(program.output, /lease has ended/);
});

test("a task's error keeps its cause", async () => {
  const program = daemon.run(`await work('caused', async () => { throw new Error('fetch failed', { cause: new Error('no route') }); }, { items: ['door'] });`);
  await program.says('caused by: no route');
  assert.match(await until(async () => (await daemon.get('pools/caused')).items?.[0].reason), /fetch failed: no route/);
});

test('workers of a cluster are one instance, and exit when they are disconnected', async () => {
  const program = daemon.run(`
    import cluster from 'node:cluster';
    if (cluster.isPrimary) {
      await Promise.all([cluster.fork(), cluster.fork()].map(worker => new Promise(resolve => worker.on('message', resolve))));
      cluster.disconnect();
    } else {
      const me = await register('shared', { port: 8100 });
      console.log('mine', me.isMine('key'));
      process.send(me.id);
      await lead('shared', hold);
    }`);
  assert.equal(await program.ends(), '0', program.output);
  assert.equal(program.output.match(/mine true/g).length, 2);
});

test("the coordinator records a task's failure, and a stop during its delay", async () => {
  daemon.run(`
    import cron from 'node-cron';
    cron.setRunCoordinator(coordinator(cron));
    cron.schedule('*/2 * * * * *', () => { throw new RangeError('sesame'); }, { name: 'throws', distributed: true });
    const delayed = cron.schedule('*/2 * * * * *', () => {}, { name: 'delayed', distributed: true, maxRandomDelay: 2e9 });
    delayed.on('execution:started', () => sleep(100).then(() => delayed.stop()));`);
  const { state, reason, dueAt } = await ended('throws');
  assert.deepEqual([state, reason, Date.parse(dueAt) % 2000], ['failed', 'RangeError', 0]);
  assert.equal((await ended('delayed')).state, 'stopped');
});

test('a call that is stopped while it asks leaves the turn to the next', async () => {
  const program = daemon.run(`
    const stop = new AbortController();
    const first = once('given-back', () => {}, { every: '1h', signal: stop.signal });
    stop.abort();
    console.log('ran', await first, await once('given-back', () => {}, { every: '1h' }));`);
  assert.equal(await program.ends(), '0');
  assert.match(program.output, /ran false true/);
});

test('its thread survives a bundler', async () => {
  write('source.cjs', `require('ring-daemon').once('bundled', () => process.exit(0), { every: '1h' });`);
  assert.equal(await daemon.start(['esbuild', 'source.cjs', '--bundle', '--minify', '--platform=node', '--outfile=bundle.cjs']).ends(), '0');
  daemon.start(['node', 'bundle.cjs']);
  assert.equal((await ended('bundled')).state, 'stopped');
});
