'use strict';
// The first owner of a key (docs/client-protocol.md), and the ring that is kept while daemons restart (docs/clients.md). No I/O.
const { RULES, check } = require('./checks');

const MAX_KEPT = 30_000;
const MAX_INSTANCES = 2 ** 20; // a token and the position of its instance fit into one number

/**
 * An instance, as the daemon sends it.
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} address
 * @property {string} state
 * @property {string} status
 * @property {ArrayLike<number>} tokens
 * @property {{ incarnation: string }} [registration]
 */

/** @type {Record<string, (key: string) => number>} */
const HASHES = {
  fnv1a(key) {
    let hash = 2166136261;
    for (const byte of Buffer.from(key)) hash = Math.imul(hash ^ byte, 16777619);
    return hash >>> 0;
  },
  mixed(key) {
    let hash = 0xcbf29ce484222325n;
    for (const byte of Buffer.from(key)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
    hash = BigInt.asUintN(64, (hash ^ (hash >> 33n)) * 0xff51afd7ed558ccdn);
    hash = BigInt.asUintN(64, (hash ^ (hash >> 33n)) * 0xc4ceb9fe1a85ec53n);
    return Number(BigInt.asUintN(32, hash ^ (hash >> 33n)));
  },
};

/** @param {Entry} entry */
const serves = entry => entry.tokens.length > 0 && entry.state === 'ACTIVE' && (entry.status === 'healthy' || entry.status === 'suspect');

/** One view of a ring. Immutable. */
class Ring {
  /** @type {Float64Array | undefined} sorted at the first lookup, because a deploy sends many views */
  #points;

  /**
   * @param {Iterable<Entry>} entries
   * @param {string} keyHash
   */
  constructor(entries = [], keyHash = 'fnv1a') {
    if (!Object.hasOwn(HASHES, keyHash)) throw new Error(`the ring has key_hash ${keyHash}, so upgrade this library`);
    this.keyHash = keyHash;
    this.entries = new Map([...entries].map(entry => [entry.id, entry]));
    this.serving = [...this.entries.values()].filter(serves);
  }

  /** @param {{ instances: Entry[], removed?: string[] }} change */
  changed({ instances, removed = [] }) {
    const entries = new Map(this.entries);
    for (const id of removed) entries.delete(id);
    for (const entry of instances) {
      entries.set(entry.id, { ...entry, tokens: entry.tokens ? Uint32Array.from(entry.tokens) : (entries.get(entry.id)?.tokens ?? []) });
    }
    const next = new Ring(entries.values(), this.keyHash);
    const hasSamePoints = next.serving.length === this.serving.length && next.serving.every((it, i) => it.tokens === this.serving[i].tokens);
    if (hasSamePoints) next.#points = this.#points;
    return next;
  }

  /** @param {string} key */
  find(key) {
    check('a key', key, RULES.text);
    return this.ownerAt(HASHES[this.keyHash](key));
  }

  /**
   * @param {number} token
   * @returns {Entry | undefined}
   */
  ownerAt(token) {
    const points = (this.#points ??= this.#sortPoints());
    const above = (token + 1) * MAX_INSTANCES;
    let low = 0;
    for (let high = points.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if (points[middle] >= above) high = middle;
      else low = middle + 1;
    }
    return points.length > 0 ? this.serving[points[low % points.length] % MAX_INSTANCES] : undefined;
  }

  #sortPoints() {
    const points = new Float64Array(this.serving.reduce((sum, entry) => sum + entry.tokens.length, 0));
    let count = 0;
    this.serving.forEach(({ tokens }, position) => {
      for (let i = 0; i < tokens.length; i++) points[count++] = tokens[i] * MAX_INSTANCES + position;
    });
    return points.sort();
  }
}

/** The daemon's latest view, and the one that lookups use. */
class RingKeeper {
  latest = new Ring();
  inUse = this.latest;
  heardAt = -Infinity;

  #keptFor = 0; // time without a connection doesn't count

  /**
   * @param {Ring} view
   * @param {boolean} isFirst of a connection
   * @param {number} now
   */
  update(view, isFirst, now) {
    const wasKeeping = this.inUse !== this.latest;
    this.#keptFor = wasKeeping ? this.#keptFor + (isFirst ? 0 : now - this.heardAt) : 0;
    // After a start, checks fail until their first result.
    const keeps = view.serving.length === 0 && this.inUse.serving.length > 0 && (wasKeeping || isFirst || !this.#beganToFail(view));
    if (!keeps || this.#keptFor >= MAX_KEPT) this.inUse = view;
    this.latest = view;
    this.heardAt = now;
  }

  /** @param {Ring} view */
  #beganToFail(view) {
    return this.inUse.serving.map(({ id }) => view.entries.get(id)).some(it => it?.state === 'ACTIVE' && it.status === 'failing');
  }
}

exports.HASHES = HASHES;
exports.Ring = Ring;
exports.RingKeeper = RingKeeper;
exports.serves = serves;
