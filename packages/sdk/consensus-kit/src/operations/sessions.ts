import { NO_SESSION_ID } from '@hypersync/interface';
import type { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';

/** Retries are deduplicated within this many of the most recent decisions. */
export const SESSION_WINDOW = 16_384;

/** The offsets of an entry's fields, which are the session, the sequence number and the decision index. */
const SESSION = 0;
const SEQUENCE = 1;
const DECISION = 2;
const FIELDS = 3;
/** Initial capacity, in entries. Every capacity is a power of two. */
const INITIAL_CAPACITY = 64;
/** Entries are renumbered at this value, so that their numbers fit in 32 bits. */
const MAX_ENTRY_NUMBER = 2 ** 30;

/**
 * A deduplication table that maps (session, sequence number) to a decision index, so that a retry gets the original
 * position (Ongaro's Raft thesis, section 6.3). Entries expire by decision count, so the table depends only on the
 * decided order. It tracks each sequence number separately, because a client may have several requests in flight
 * through different nodes.
 *
 * It is a ring buffer with hash chains in typed arrays. With objects and maps, one insertion and one deletion per
 * decision would take a third of a leader's time.
 */
export class Sessions {
  /** The entries. They are numbered in insertion order, and entry n is stored at n modulo the capacity. */
  #ring = new Float64Array(FIELDS * INITIAL_CAPACITY);
  /**
   * The hash chains. `#newest` maps a hash to its newest entry, and `#before` maps an entry to the previous one with
   * the same hash. Entries before `#first` have expired.
   */
  #newest = new Int32Array(INITIAL_CAPACITY);
  #before = new Int32Array(INITIAL_CAPACITY);
  #first = 1;
  #last = 0;

  /**
   * Returns the operation's decision index, or 0 if it is not within the window that ends at decision `decisions`.
   * Session 0 is not deduplicated.
   */
  find(session: number, sequence: number, decisions: number): number {
    if (session === NO_SESSION_ID) return 0;
    const mask = this.#newest.length - 1;
    let number = this.#newest[hashOf(session, sequence) & mask]!;
    for (; number >= this.#first; number = this.#before[number & mask]!) {
      const at = FIELDS * (number & mask);
      if (this.#ring[at + SESSION] !== session || this.#ring[at + SEQUENCE] !== sequence) continue;
      const decision = this.#ring[at + DECISION]!;
      return decision > decisions - SESSION_WINDOW ? decision : 0;
    }
    return 0;
  }

  remember(session: number, sequence: number, decision: number): void {
    if (session === NO_SESSION_ID) return;
    const { length } = this.#newest;
    if (this.#last - this.#first + 1 === length) this.#renumber(2 * length);
    else if (this.#last === MAX_ENTRY_NUMBER) this.#renumber(length);
    const mask = this.#newest.length - 1;
    const number = ++this.#last;
    const hash = hashOf(session, sequence) & mask;
    this.#before[number & mask] = this.#newest[hash]!;
    this.#newest[hash] = number;
    const at = FIELDS * (number & mask);
    this.#ring[at + SESSION] = session;
    this.#ring[at + SEQUENCE] = sequence;
    this.#ring[at + DECISION] = decision;
  }

  /** Rebuilds the ring with the given capacity and renumbers its entries from 1. */
  #renumber(size: number): void {
    const old = this.clone();
    this.#ring = new Float64Array(FIELDS * size);
    this.#newest = new Int32Array(size);
    this.#before = new Int32Array(size);
    this.#first = 1;
    this.#last = 0;
    for (let n = old.#first; n <= old.#last; n++)
      this.remember(old.#field(n, SESSION), old.#field(n, SEQUENCE), old.#field(n, DECISION));
  }

  #field(number: number, field: number): number {
    return this.#ring[FIELDS * (number & (this.#newest.length - 1)) + field]!;
  }

  /**
   * Drops the entries before the window that ends at decision `decisions`. Later calls must not use an earlier index.
   */
  forgetBefore(decisions: number): void {
    this.#first = this.#after(decisions - SESSION_WINDOW);
  }

  /** Returns the number of the first entry with a decision index above `decision`. */
  #after(decision: number): number {
    let number = this.#first;
    while (number <= this.#last && this.#field(number, DECISION) <= decision) number++;
    return number;
  }

  /** Encodes the table as of decision `decisions`, which may be earlier than the newest entry. */
  write(writer: ByteWriter, decisions: number): void {
    let to = this.#last;
    while (to >= this.#first && this.#field(to, DECISION) > decisions) to--;
    this.#write(writer, this.#after(decisions - SESSION_WINDOW), to);
  }

  static read(reader: ByteReader): Sessions {
    const sessions = new Sessions();
    reader.list(SESSION_WINDOW, (r) => sessions.remember(r.varint(), r.varint(), r.varint()));
    return sessions;
  }

  clone(): Sessions {
    const copy = new Sessions();
    copy.#ring = this.#ring.slice();
    copy.#newest = this.#newest.slice();
    copy.#before = this.#before.slice();
    copy.#first = this.#first;
    copy.#last = this.#last;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#write(state, this.#first, this.#last);
  }

  #write(writer: ByteWriter, from: number, to: number): void {
    const count = Math.max(0, to - from + 1);
    const start = FIELDS * (from & (this.#newest.length - 1));
    const older = this.#ring.subarray(start, start + FIELDS * count);
    writer
      .varint(count)
      .varints(older)
      .varints(this.#ring.subarray(0, FIELDS * count - older.length));
  }
}

/**
 * Hashes an entry's key. Callers use the low bits, which in a product depend only on the factors' low bits, so the high
 * bits are mixed in.
 */
function hashOf(session: number, sequence: number): number {
  const mixed = Math.imul(fold(session), 0x9e3779b1) ^ Math.imul(fold(sequence), 0x85ebca6b);
  return mixed ^ (mixed >>> 15);
}

function fold(value: number): number {
  return value <= 0x7fff_ffff ? value : value ^ (value / 0x1_0000_0000);
}
