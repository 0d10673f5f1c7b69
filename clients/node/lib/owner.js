'use strict';
// Keeps a token that the library has found by itself from other users' programs, which can listen on the port of a stopped daemon.
const { runInThisContext } = require('node:vm');

// A text, because the thread of thread.js needs it too.
const SOURCE = String.raw`require => {
  const { readFile, stat } = require('node:fs/promises');
  const { once } = require('node:events');
  const { setTimeout: sleep } = require('node:timers/promises');
  const NOT_ACCEPTED = -1;
  const USER_OF_IMAGE = 65532;
  const UNLISTED_PATIENCE = 500; // gVisor lists a connection only once the server has accepted it
  const OF_OVERFLOW_USER = 'of the user nobody, or of any user outside this user namespace (as with PrivateUsers=yes, or in a rootless container)';
  const checked = new WeakSet();
  const read = file => readFile(file, 'utf8').catch(() => '');
  const hex = (number, digits) => number.toString(16).toUpperCase().padStart(digits, '0');

  // Linux prints an address as words of 32 bits, each in the order of the processor. Only loopback gets here.
  function asInTable(address, port, table) {
    const start = table === 'tcp6' ? [...Array(10).fill(0), 255, 255] : [];
    const bytes = address === '::1' ? [...Array(15).fill(0), 1] : [...start, ...address.replace('::ffff:', '').split('.')];
    return Array.from(new Uint32Array(Uint8Array.from(bytes).buffer), word => hex(word, 8)).join('') + ':' + hex(port, 4);
  }

  // Only an open end counts, because Linux shows a closed one as root's. A table that changes can skip a row, so it looks twice.
  async function userOfPeer({ remoteAddress = '::1', remotePort = 0, localAddress = '::1', localPort = 0 }) {
    for (const table of ['tcp6', 'tcp', 'tcp6', 'tcp']) {
      const ends = asInTable(remoteAddress, remotePort, table) + ' ' + asInTable(localAddress, localPort, table);
      const row = (await read('/proc/self/net/' + table)).match(': ' + ends + ' 0[13] \\S+ \\S+ \\S+ +(\\d+) +\\d+ (\\d+)');
      if (row) return row[2] === '0' ? NOT_ACCEPTED : Number(row[1]);
    }
  }

  async function mayRunDaemon(user) {
    if ([0, process.geteuid(), USER_OF_IMAGE].includes(user)) return true;
    if ((await read('/etc/passwd')).match(/^ring-daemon:[^:]*:(\d+):/m)?.[1] === String(user)) return true;
    return stat('/etc/ring-daemon/http.auth').then(file => file.uid === user, () => false);
  }

  async function check(socket) {
    if (socket.connecting) await once(socket, 'connect');
    const began = performance.now();
    const mayChange = user => user === NOT_ACCEPTED || (user === undefined && performance.now() - began < UNLISTED_PATIENCE);
    let user;
    for (let pause = 1; mayChange(user = await userOfPeer(socket)) && !socket.destroyed; pause = Math.min(2 * pause, 100)) await sleep(pause);
    // Linux shows this ID for every user outside this user namespace, so it can stand for anybody.
    const isOverflow = user === Number((await read('/proc/sys/kernel/overflowuid')) || 65534);
    if (isOverflow || !(await mayRunDaemon(user))) {
      const known = isOverflow ? OF_OVERFLOW_USER : 'of the user ' + user;
      const program = user === undefined ? "whose user Linux doesn't show" : known;
      throw new Error('the port belongs to a program ' + program + ", so it doesn't get this host's token. " +
        "If it is your daemon, name the token's file in RING_DAEMON_TOKEN_FILE. Otherwise stop that program");
    }
    checked.add(socket);
  }

  // Nothing is sent before end(), not even the headers.
  return (request, { body, checksOwner }) => {
    if (!checksOwner) return request.end(body);
    return request.once('socket', socket => {
      if (checked.has(socket)) request.end(body);
      else check(socket).then(() => request.end(body), error => request.destroy(error));
    });
  };
}`;

/** @type {Record<string, object>} named here, so that bundlers find them */
const MODULES = {
  'node:fs/promises': require('node:fs/promises'),
  'node:events': require('node:events'),
  'node:timers/promises': require('node:timers/promises'),
};

/**
 * Sends a request. With checksOwner, only if the server runs as a user that may run the daemon.
 * @type {(request: import('node:http').ClientRequest, prepared: import('./daemon').Prepared) => void}
 */
exports.endChecked = runInThisContext(SOURCE)((/** @type {string} */ name) => MODULES[name]);
exports.END_CHECKED = `(${SOURCE})(require)`;
