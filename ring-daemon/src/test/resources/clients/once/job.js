'use strict';
// The program of client/once.txt in Node.js.
const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { once } = require('../../../../../../clients/node');

const [job, task] = process.argv.slice(2);

async function run({ signal }) {
  console.log('begun');
  if (task === 'obeys' || task === 'hangs') await sleep(3_600_000, 0, task === 'obeys' ? { signal } : {});
  while (!fs.existsSync('finish')) await sleep(100);
  if (task === 'fails') throw new Error('sesame');
}

process.on('SIGTERM', () => task === 'hangs' && process.exit(0));
once(job, run, { every: '1h', timeout: '2s' }).catch(console.log);
