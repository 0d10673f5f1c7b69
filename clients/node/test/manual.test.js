'use strict';
// The examples of docs/client-node.md, with the real schedulers and pm2. An hour takes two seconds.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { test } = require('node:test');
const { PROJECT, ROOT, until, useDaemon, write } = require('./harness');

const daemon = useDaemon();
for (const [, source, name] of fs.readFileSync(`${ROOT}/docs/client-node.md`, 'utf8').matchAll(/```[jt]s\n(\/\/ (\S+)\n[^]*?)```/g)) {
  write(name, source.replaceAll('0 * * * *', '*/2 * * * * *'));
}

async function succeeds(line, env) {
  const program = daemon.start(line.split(' '), env);
  assert.equal(await program.ends(), '0', program.output);
}

/** Waits for two more runs. */
async function runsOnceForEachDueTime(job) {
  const since = Date.now();
  await until(async () => (await daemon.runs(job)).filter(it => it.state === 'succeeded' && Date.parse(it.dueAt) > since).length >= 2);
  const { runs, skips } = await daemon.get(`jobs/${job}`);
  const times = runs.filter(it => !it.unstarted).map(it => Date.parse(it.dueAt));
  assert.deepEqual(times, [...new Set(times)].filter(it => it % 2000 === 0));
  assert.deepEqual(skips.filter(it => it.cause === 'too-soon'), []);
  assert.deepEqual(runs.filter(it => it.state === 'failed' || it.state === 'lost'), []);
}

test('the fake', () => succeeds('node report.test.mjs'));

test('node-cron, a leader, a pool and a ring go through a reload of pm2', async () => {
  // A home that pm2 has used before makes it skip its check for updates.
  fs.mkdirSync(`${PROJECT}/pm2`);
  write('pm2/touch');
  const env = { PM2_HOME: `${PROJECT}/pm2`, PM2_DISABLE_VERSION_CHECK: 'true' };
  const pm2 = daemon.start(['pm2-runtime', 'ecosystem.config.cjs'], env);
  for (const text of ['mine', 'billing', 'recording door']) await pm2.says(text);
  const { leader } = await daemon.get('elections/billing');
  await succeeds('pm2 reload all', env);
  await until(async () => (await daemon.get('elections/billing')).leader?.epoch > leader.epoch);
  await Promise.all(['report', 'cleanup'].map(runsOnceForEachDueTime));
  assert.equal((await daemon.get('rings/cache')).instances.length, 1);
  pm2.signal('SIGTERM');
  await pm2.ends();
  assert.deepEqual(new Set((await daemon.get('elections/billing/events')).events.map(it => it.cause).filter(Boolean)), new Set(['left']));
});

test('NestJS compiles strictly, runs its job once, and stops', async () => {
  write(
    'main.ts',
    `import { Module } from '@nestjs/common';
    import { NestFactory } from '@nestjs/core';
    import { ScheduleModule } from '@nestjs/schedule';
    import { lead } from 'ring-daemon';
    import { Reports } from './reports.js';
    @Module({ imports: [ScheduleModule.forRoot()], providers: [Reports] }) class App {}
    (await NestFactory.createApplicationContext(App)).enableShutdownHooks();
    console.log('started', lead('nest', term => term.wait()).problem);`,
  );
  await succeeds('tsc --strict --skipLibCheck --module nodenext --target es2022 --experimentalDecorators --emitDecoratorMetadata main.ts');
  const programs = [daemon.start(['node', 'main.js']), daemon.start(['node', 'main.js'])];
  for (const program of programs) await program.says('started');
  await runsOnceForEachDueTime('invoices');
  for (const program of programs) {
    program.signal('SIGTERM');
    assert.equal(await program.ends(), 'SIGTERM', program.output);
  }
  await until(async () => (await daemon.get('elections/nest')).status === 'idle');
});
