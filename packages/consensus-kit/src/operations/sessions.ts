import type { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';

/** Retries are recognised among this many decisions, the newest. */
export const SESSION_WINDOW = 16_384;

/** Session, sequence and decision. */
const FIELDS = 3;
/** Operations that there is room for at first; a power of two, as all sizes are. */
const SMALLEST = 64;
/** Numbers are counted anew from here on, so that they fit 32 bits. */
const MOST_NUMBERS = 2 ** 30;

/**
 * Which decision each client operation has, so that a retry gets the first one's place instead of a second (thesis 6.3).
 * A pure function of the decided order: what is remembered is bounded by the number of decisions since, not by memory or
 * time. Exact per sequence number, because a client may have several on their way at once, through different nodes.
 *
 * A ring of numbers with chains through it: objects and maps, one entry in and one out per decision, cost a leader a third of its time.
 */
export class Sessions {
  /** By place in the ring. Operations are numbered as they come; number n is at place n modulo the size. */
  #ring = new Float64Array(FIELDS * SMALLEST);
  /** By hash, the newest operation that has it; by place, the one before it with the same hash. What is before `#first` is forgotten. */
  #newest = new Int32Array(SMALLEST);
  #before = new Int32Array(SMALLEST);
  #first = 1;
  #last = 0;

  /** The decision that the operation already has, as of `decisions` decisions; 0 for none. Session 0 has no retries. */
  find(session: number, sequence: number, decisions: number): number {
    if (session === 0) return 0;
    const mask = this.#newest.length - 1;
    let number = this.#newest[hashOf(session, sequence) & mask]!;
    for (; number >= this.#first; number = this.#before[number & mask]!) {
      const at = FIELDS * (number & mask);
      if (this.#ring[at] !== session || this.#ring[at + 1] !== sequence) continue;
      const decision = this.#ring[at + 2]!;
      return decision > decisions - SESSION_WINDOW ? decision : 0;
    }
    return 0;
  }

  remember(session: number, sequence: number, decision: number): void {
    if (session === 0) return;
    const { length } = this.#newest;
    if (this.#last - this.#first + 1 === length) this.#renumber(2 * length);
    else if (this.#last === MOST_NUMBERS) this.#renumber(length);
    const mask = this.#newest.length - 1;
    const number = ++this.#last;
    const hash = hashOf(session, sequence) & mask;
    this.#before[number & mask] = this.#newest[hash]!;
    this.#newest[hash] = number;
    const at = FIELDS * (number & mask);
    this.#ring[at] = session;
    this.#ring[at + 1] = sequence;
    this.#ring[at + 2] = decision;
  }

  /** The same operations, from 1 on, in a ring of this size. */
  #renumber(size: number): void {
    const old = this.clone();
    this.#ring = new Float64Array(FIELDS * size);
    this.#newest = new Int32Array(size);
    this.#before = new Int32Array(size);
    this.#first = 1;
    this.#last = 0;
    for (let n = old.#first; n <= old.#last; n++) this.remember(old.#field(n, 0), old.#field(n, 1), old.#field(n, 2));
  }

  #field(number: number, field: number): number {
    return this.#ring[FIELDS * (number & (this.#newest.length - 1)) + field]!;
  }

  /** Nobody will ask as of fewer than `decisions` decisions again. */
  forgetBefore(decisions: number): void {
    this.#first = this.#after(decisions - SESSION_WINDOW);
  }

  /** The first operation with a later decision than this. */
  #after(decision: number): number {
    let number = this.#first;
    while (number <= this.#last && this.#field(number, 2) <= decision) number++;
    return number;
  }

  /** As of decision `decisions`, which may be earlier than the newest. */
  write(writer: ByteWriter, decisions: number): void {
    let to = this.#last;
    while (to >= this.#first && this.#field(to, 2) > decisions) to--;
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

/** The low bits count, and a product's low bits follow from its factors' low ones: so the high ones are mixed in. */
function hashOf(session: number, sequence: number): number {
  const mixed = Math.imul(fold(session), 0x9e3779b1) ^ Math.imul(fold(sequence), 0x85ebca6b);
  return mixed ^ (mixed >>> 15);
}

function fold(value: number): number {
  return value <= 0x7fff_ffff ? value : value ^ (value / 0x1_0000_0000);
}
