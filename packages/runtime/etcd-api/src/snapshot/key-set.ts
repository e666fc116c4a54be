import { hash } from 'node:crypto';

/** The 32-bit words of a key's SHA-256 that represent the key. */
const WORDS = 4;
const FIRST_SLOTS = 1024;

/**
 * A set of byte strings that takes 21 to 43 bytes for each string, whatever its length, outside the JavaScript heap.
 */
export class KeySet {
  /** A hash table with linear probing. The first word of a used slot is odd. */
  #table = new Uint32Array(FIRST_SLOTS * WORDS);
  #size = 0;
  readonly #digest = new Uint32Array(WORDS);

  /** Returns whether the key is new. */
  add(key: Uint8Array): boolean {
    const bytes = hash('sha256', key, 'buffer');
    for (let word = 0; word < WORDS; word++) this.#digest[word] = bytes.readUInt32LE(4 * word) | (word === 0 ? 1 : 0);
    if (!insert(this.#table, this.#digest)) return false;
    if (++this.#size > (0.75 * this.#table.length) / WORDS) this.#grow();
    return true;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Uint32Array(2 * old.length);
    for (let at = 0; at < old.length; at += WORDS) if (old[at] !== 0) insert(this.#table, old.subarray(at, at + WORDS));
  }
}

function insert(table: Uint32Array, digest: Uint32Array): boolean {
  let at = ((digest[1] ?? 0) * WORDS) % table.length;
  for (; table[at] !== 0; at = (at + WORDS) % table.length) {
    let same = 0;
    while (same < WORDS && table[at + same] === digest[same]) same++;
    if (same === WORDS) return false;
  }
  table.set(digest, at);
  return true;
}
