'use strict';
// A daemon with TLS and accounts.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { test } = require('node:test');
const { PROJECT, until, useDaemon, write } = require('./harness');

const TOKEN = 'the-long-token-of-a-worker';
for (const name of ['daemon', 'stranger']) {
  const words = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`;
  execFileSync('openssl', words.split(' '), { cwd: PROJECT, stdio: 'pipe' });
}
const accounts = write('accounts', `worker token shop ${TOKEN}\n`);
const daemon = useDaemon([`server.auth_file=${accounts}`, 'server.tls_cert_path=daemon.pem', 'server.tls_key_path=daemon.key'], { token: TOKEN });

for (const [cause, env] of [
  ['no token was sent', {}],
  ['must be in the daemon', { RING_DAEMON_TOKEN_FILE: write('wrong.token', 'sesame') }],
  ["can't read the token", { RING_DAEMON_TOKEN_FILE: 'missing.token' }],
]) {
  test(`each call fails, and takes no turn: ${cause}`, async () => {
    const calls = `[once('refused', hold, { every: '1h' }), lead('refused', hold), register('refused')]`;
    const program = daemon.run(`for (const { reason } of await Promise.allSettled(${calls})) console.log('rejected', reason.message);`, env);
    assert.equal(await program.ends(), '0', program.output);
    assert.equal(program.output.match(new RegExp(`rejected.*${cause}`, 'g'))?.length, 3, program.output);
    assert.doesNotMatch(program.output, /sesame/);
    assert.deepEqual(await daemon.runs('refused'), []);
  });
}

test('a certificate of another CA is refused', async () => {
  const program = daemon.run(`await once('refused', hold, { every: '1h', timeout: '0s', token: '${TOKEN}', caFile: 'stranger.pem' });`);
  assert.equal(await program.ends(), '1');
  assert.match(program.output, /self.signed certificate/);
});

test('a replaced token is used, also by the thread', async () => {
  const program = daemon.run(
    `await lead('secure', () => once('secure', () => process.exit(0), { every: '1h' }), { keepTrying: true });`,
    { RING_DAEMON_TOKEN_FILE: write('changing.token', 'old'), RING_DAEMON_CA_FILE: 'daemon.pem' },
  );
  await program.says('must be in the daemon');
  write('changing.token', TOKEN);
  await until(async () => (await daemon.runs('secure'))[0]?.state === 'stopped');
});
