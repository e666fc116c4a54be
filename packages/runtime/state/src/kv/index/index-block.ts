/**
 * @file The format of the key index's blocks, which are the nodes of its B+ trees. Fixed-size fields are little-endian:
 *
 * ```text
 * offset  bytes        field
 *      0  1            level: 0 for a leaf
 *      1  2            number of entries, n
 *      3  2 * (n + 1)  offset of each entry, and of the end of the last
 *                      entries in key order, then zeros up to BLOCK_BYTES
 * ```
 *
 * An entry is the length of its key in two bytes, the key, and unsigned LEB128 numbers. In a leaf these are the size
 * plus one, mod revision, create revision, version, lease and locator. In an inner block, the key is the first of a
 * child, and the numbers are the fields of `BlockRef`. A block does not contain its own checksum.
 */
import { DELETED, type Key, type Version } from '../model/record.ts';

/** A block of this size fills one page of SQLite, which therefore overwrites it in place. */
const BLOCK_BYTES = 4050;
/** A block may be larger if it has no more entries than this, so that long keys do not make a tree deep. */
const MIN_ENTRIES = 4;
const HEADER_BYTES = 3;
/** The most that an entry takes in addition to its key. */
const ENTRY_OVERHEAD = 64;

/** Identifies one version of a block, and summarizes the keys in and below it. */
export interface BlockRef {
  readonly id: number;
  /** The CRC-32 of the block. */
  readonly checksum: number;
  /** The number of keys that are not deleted. */
  readonly live: number;
  /** The lowest and the highest revision of a deleted key. Both are 0 if there is none. */
  readonly oldestDelete: number;
  readonly newestDelete: number;
  /** The highest create revision of a key that is not deleted. */
  readonly newestCreate: number;
}

/** The summary of the keys in and below a block. */
export type BlockSummary = Omit<BlockRef, 'id' | 'checksum'>;

/** Whether a subtree holds a key that was deleted before a revision. */
export const hasDeleteBefore = ({ oldestDelete }: BlockSummary, revision: number): boolean =>
  oldestDelete !== 0 && oldestDelete < revision;

const uint16At = (bytes: Buffer, at: number): number => bytes[at]! | (bytes[at + 1]! << 8);

function setUint16(bytes: Buffer, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
}

/** Decodes a block whose checksum has been verified. */
export class Block {
  readonly bytes: Buffer;
  readonly level: number;
  readonly count: number;
  /** The offset of the next number to decode. */
  #at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.level = bytes[0]!;
    this.count = uint16At(bytes, 1);
  }

  offset(index: number): number {
    return uint16At(this.bytes, HEADER_BYTES + 2 * index);
  }

  key(index: number): Key {
    const at = this.offset(index);
    return this.bytes.toString('latin1', at + 2, at + 2 + uint16At(this.bytes, at));
  }

  hasKeyAt(index: number, key: Key): boolean {
    return index < this.count && this.#compare(index, key) === 0;
  }

  /** Returns the index of the first entry whose key is not less than this one. */
  lowerBound(key: Key): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the index of the child in which a key belongs. */
  childIndex(key: Key): number {
    const index = this.lowerBound(key);
    return index === 0 || this.hasKeyAt(index, key) ? index : index - 1;
  }

  child(index: number): BlockRef {
    this.#seek(index);
    return {
      id: this.#number(),
      checksum: this.#number(),
      live: this.#number(),
      oldestDelete: this.#number(),
      newestDelete: this.#number(),
      newestCreate: this.#number(),
    };
  }

  version(index: number, space: number): Version {
    this.#seek(index);
    const size = this.#number() + DELETED;
    const modRevision = this.#number();
    const createRevision = this.#number();
    const version = this.#number();
    const lease = this.#number();
    return { locator: this.#number(), space, createRevision, modRevision, version, lease, size };
  }

  /** Counts the keys that are not deleted, in and below the entries before `end`. */
  liveBefore(end: number): number {
    let live = 0;
    for (let index = 0; index < end; index++) {
      this.#seek(index);
      if (this.level > 0) {
        this.#number(); // The ID.
        this.#number(); // The checksum.
        live += this.#number();
      } else if (this.bytes[this.#at] !== 0) live++;
    }
    return live;
  }

  summarize(): BlockSummary {
    let live = 0;
    let newestCreate = 0;
    let oldestDelete = 0;
    let newestDelete = 0;
    for (let index = 0; index < this.count; index++) {
      let oldest = 0;
      let newest = 0;
      if (this.level > 0) {
        const child = this.child(index);
        live += child.live;
        oldest = child.oldestDelete;
        newest = child.newestDelete;
        newestCreate = Math.max(newestCreate, child.newestCreate);
      } else {
        this.#seek(index);
        const isDeleted = this.#number() === 0;
        const modRevision = this.#number();
        if (isDeleted) oldest = newest = modRevision;
        else {
          live++;
          newestCreate = Math.max(newestCreate, this.#number());
        }
      }
      if (oldest !== 0 && (oldestDelete === 0 || oldest < oldestDelete)) oldestDelete = oldest;
      if (newest > newestDelete) newestDelete = newest;
    }
    return { live, oldestDelete, newestDelete, newestCreate };
  }

  #compare(index: number, key: Key): number {
    const { bytes } = this;
    const at = this.offset(index) + 2;
    const length = uint16At(bytes, at - 2);
    const common = Math.min(length, key.length);
    for (let i = 0; i < common; i++) {
      const difference = bytes[at + i]! - key.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** Moves to the first number of an entry. */
  #seek(index: number): void {
    const at = this.offset(index);
    this.#at = at + 2 + uint16At(this.bytes, at);
  }

  #number(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.bytes[this.#at++]!;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }
}

/** Collects entries in key order, and cuts them into blocks of about equal size. */
export class BlockBuilder {
  readonly level: number;
  #entries = Buffer.allocUnsafe(2 * BLOCK_BYTES);
  /** The offset of each entry in `#entries`. */
  #offsets: number[] = [];
  #length = 0;
  readonly #output = Buffer.allocUnsafe(BLOCK_BYTES);

  constructor(level: number) {
    this.level = level;
  }

  /** Whether there are entries, but too few for a block of their own. */
  get isSparse(): boolean {
    return this.#length > 0 && this.#blockBytes(0, this.#offsets.length) < 0.4 * BLOCK_BYTES;
  }

  /** Adds the entries of a block from `from` up to but excluding `to`. */
  copy(block: Block, from: number, to: number): void {
    if (from === to) return;
    const start = block.offset(from);
    const end = block.offset(to);
    this.#reserve(end - start);
    for (let index = from; index < to; index++) this.#offsets.push(this.#length + block.offset(index) - start);
    this.#length += block.bytes.copy(this.#entries, this.#length, start, end);
  }

  addVersion(key: Key, { size, modRevision, createRevision, version, lease, locator }: Version): void {
    this.#addKey(key);
    this.#addNumber(size - DELETED);
    this.#addNumber(modRevision);
    this.#addNumber(createRevision);
    this.#addNumber(version);
    this.#addNumber(lease);
    this.#addNumber(locator);
  }

  addChild(firstKey: Key, { id, checksum, live, oldestDelete, newestDelete, newestCreate }: BlockRef): void {
    this.#addKey(firstKey);
    this.#addNumber(id);
    this.#addNumber(checksum);
    this.#addNumber(live);
    this.#addNumber(oldestDelete);
    this.#addNumber(newestDelete);
    this.#addNumber(newestCreate);
  }

  /** Empties the builder. Each block is valid only during the call that receives it. */
  finish(receive: (block: Block) => void): void {
    const count = this.#offsets.length;
    for (let from = 0; from < count;) {
      const to = this.#endOfBlock(from);
      receive(this.#encode(from, to));
      from = to;
    }
    this.#offsets = [];
    this.#length = 0;
  }

  #endOfBlock(from: number): number {
    const count = this.#offsets.length;
    const remaining = this.#blockBytes(from, count);
    if (remaining <= BLOCK_BYTES) return count;
    const target = remaining / Math.ceil(remaining / BLOCK_BYTES);
    let to = Math.min(from + MIN_ENTRIES, count);
    while (to < count && this.#blockBytes(from, to) < target && this.#blockBytes(from, to + 1) <= BLOCK_BYTES) to++;
    return to;
  }

  #encode(from: number, to: number): Block {
    const length = this.#blockBytes(from, to);
    const bytes = length > BLOCK_BYTES ? Buffer.allocUnsafe(length) : this.#output;
    const first = HEADER_BYTES + 2 * (to - from + 1);
    const shift = first - this.#offset(from);
    bytes[0] = this.level;
    setUint16(bytes, 1, to - from);
    for (let index = from; index <= to; index++)
      setUint16(bytes, HEADER_BYTES + 2 * (index - from), this.#offset(index) + shift);
    this.#entries.copy(bytes, first, this.#offset(from), this.#offset(to));
    return new Block(bytes.fill(0, length));
  }

  #offset(index: number): number {
    return index < this.#offsets.length ? this.#offsets[index]! : this.#length;
  }

  #blockBytes(from: number, to: number): number {
    return HEADER_BYTES + 2 * (to - from + 1) + this.#offset(to) - this.#offset(from);
  }

  #addKey(key: Key): void {
    this.#reserve(key.length + ENTRY_OVERHEAD);
    this.#offsets.push(this.#length);
    setUint16(this.#entries, this.#length, key.length);
    this.#length += 2 + this.#entries.write(key, this.#length + 2, 'latin1');
  }

  #addNumber(value: number): void {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.#entries[this.#length++] = (rest & 127) | 128;
    this.#entries[this.#length++] = rest;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#entries.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.#length + bytes));
    this.#entries.copy(larger, 0, 0, this.#length);
    this.#entries = larger;
  }
}
