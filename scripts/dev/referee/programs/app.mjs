// The referee's application in Node.js. It does what app.py does, except that it doesn't stand for its ring's leader.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { lead, once, register, work } from '../../../../clients/node/index.js';

const { REFEREE_FOLDER: FOLDER, REFEREE_HOST: HOST } = process.env;
const journal = fs.openSync(`${FOLDER}/journal`, 'a');
const LOCK = 'import fcntl, struct; fcntl.fcntl(0, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))';

const note = (event, name, epoch = 0, asked = 0) => fs.writeSync(journal, `${Date.now()} ${event} ${name} ${epoch} ${HOST} ${process.pid} ${asked}\n`);

/** Node.js has no file locks. This kind belongs to the open file, so it stays when the child has ended. */
function tryLock(file) {
  const { status } = spawnSync('python3', ['-IS', '-c', LOCK], { stdio: [file, 'ignore', 'ignore'] });
  return status === null ? tryLock(file) : status === 0; // a host that loses power may lose the child first
}

async function task(name, { held, epoch }, asked) {
  const file = fs.openSync(`${FOLDER}/locks/${name}`, 'a');
  let hasLock = tryLock(file);
  note(hasLock ? 'begin' : 'meet', name, epoch, asked);
  while (held()) {
    note('step', name, epoch, asked);
    hasLock ||= tryLock(file);
    await sleep(500);
  }
  note('end', name, epoch, asked);
  fs.closeSync(file);
}

async function runOnce(job, period, hasDueTimes) {
  const asked = Date.now();
  const run = ({ epoch }) => {
    const end = performance.now() + 1000;
    return task(job, { epoch, held: () => performance.now() < end }, asked);
  };
  await once(job, run, { every: `${period}ms`, due: hasDueTimes ? new Date(asked - (asked % period)) : undefined }).catch(error => console.log(error.message));
}

/** One call in ten is so late that a turn between starts would be over. A timer may fire a millisecond early. */
async function schedule() {
  await runOnce('daily', 86_400_000, false);
  for (;;) {
    await sleep(10_010 - (Date.now() % 10_000) + (Math.random() < 0.1 ? 9000 : 0));
    await runOnce('report', 10_000, true);
  }
}

void schedule();
void lead('billing', term => task('billing', term), { keepTrying: true, quickFailover: true });
void work('cameras', item => task(item.name, item), { keepTrying: true, quickFailover: true });
const me = await register('web', { id: `${HOST}-node` });
setInterval(() => me.isMine('user-17') && note('serve', 'user-17'), 500);
