'use strict';
const net = require('node:net');

const KEY_LENGTH = 32;

/** A connection whose end proves to the daemon that this process has died (docs/pool-protocol.md). Children don't inherit it. */
class Proof {
  /** @type {net.Socket | undefined} */
  #socket;
  #key = '';

  /**
   * @param {'always' | undefined} mode
   * @param {() => void} onKey the next renewal should go out at once
   */
  constructor(mode, onKey) {
    this.mode = mode;
    this.onKey = onKey;
  }

  get query() {
    return { proof: this.mode, proofKey: this.#key.length === KEY_LENGTH ? this.#key : undefined };
  }

  /** @param {string | undefined} path of the daemon's socket */
  onOffer(path) {
    if (!path || !this.mode || this.#socket) return;
    const socket = net.connect({ path }).unref();
    this.#socket = socket;
    socket.on('error', () => {}); // without a proof, the lease decides
    socket.on('close', () => {
      this.#socket = undefined;
      this.#key = '';
    });
    socket.on('data', bytes => {
      this.#key = (this.#key + bytes).slice(0, KEY_LENGTH);
      this.onKey();
    });
  }

  /** Only once no task runs. */
  close() {
    this.#socket?.end('x');
  }
}

exports.Proof = Proof;
