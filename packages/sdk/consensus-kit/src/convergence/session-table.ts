import { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';

/** Maximum number of sessions. The least recently used one is evicted. */
const MAX_SESSIONS = 4_096;
/** Receipts kept per session. A client can safely retry with up to this many operations in flight. */
const SESSION_DEPTH = 16;
const RECEIPT_BYTES = 65_536;

interface Receipt {
  readonly sequence: number;
  readonly receipt: Uint8Array;
}

interface Session {
  /** The value of the table's operation counter at the last use. It restores the LRU order after a restart. */
  readonly used: number;
  readonly receipts: readonly Receipt[];
}

/**
 * A deduplication table for mechanisms without a total order. A retry with the same session and sequence number gets
 * the stored receipt, which is the mechanism's own encoding of the outcome, and is not applied again. Session 0 is not
 * deduplicated.
 */
export class SessionTable {
  /** In LRU order if `#isInOrder` is true. After `restore`, `#evict` sorts it on demand. */
  #sessions = new Map<number, Session>();
  #isInOrder = true;
  #uses = 0;

  /** Returns the operation's receipt, `new` if it has not been applied, or `forgotten` if it is too old to know. */
  find(session: number, sequence: number): Uint8Array | 'new' | 'forgotten' {
    const receipts = session === 0 ? undefined : this.#sessions.get(session)?.receipts;
    if (receipts === undefined) return 'new';
    const found = receipts.find((receipt) => receipt.sequence === sequence);
    if (found !== undefined) return found.receipt;
    return receipts.length === SESSION_DEPTH && sequence < receipts[0]!.sequence ? 'forgotten' : 'new';
  }

  /** Records an applied operation. Returns the session's encoded record to persist, and the evicted session, if any. */
  note(session: number, sequence: number, receipt: Uint8Array): { record: Uint8Array; evicted: number | null } {
    const known = this.#sessions.get(session)?.receipts ?? [];
    let receipts = known.length < SESSION_DEPTH ? known.slice() : known.slice(1 - SESSION_DEPTH);
    // The operation almost always has the highest sequence number so far.
    if ((known.at(-1)?.sequence ?? -1) < sequence) receipts.push({ sequence, receipt });
    else receipts = [...known, { sequence, receipt }].sort((a, b) => a.sequence - b.sequence).slice(-SESSION_DEPTH);
    const noted = { used: ++this.#uses, receipts };
    this.#sessions.delete(session); // moves it to the end of the insertion order
    this.#sessions.set(session, noted);
    const writer = new ByteWriter();
    writeSession(writer, noted);
    return { record: writer.finish(), evicted: this.#sessions.size > MAX_SESSIONS ? this.#evict() : null };
  }

  #evict(): number {
    if (!this.#isInOrder) this.#sessions = new Map([...this.#sessions].sort(([, a], [, b]) => a.used - b.used));
    this.#isInOrder = true;
    const oldest = this.#sessions.keys().next().value!;
    this.#sessions.delete(oldest);
    return oldest;
  }

  /** Restores a session from a record that `note` returned. Returns false if the record is malformed. */
  restore(session: number, record: Uint8Array): boolean {
    const known = readSession(record);
    if (known === null) return false;
    this.#sessions.set(session, known);
    this.#uses = Math.max(this.#uses, known.used);
    this.#isInOrder = false;
    return true;
  }

  clone(): SessionTable {
    const copy = new SessionTable();
    copy.#sessions = new Map(this.#sessions);
    copy.#isInOrder = this.#isInOrder;
    copy.#uses = this.#uses;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#sessions, writeSession);
  }
}

function writeSession(writer: ByteWriter, { used, receipts }: Session): void {
  writer.varint(used).list(receipts, (inner, { sequence, receipt }) => inner.varint(sequence).bytes(receipt));
}

function readSession(record: Uint8Array): Session | null {
  const reader = new ByteReader(record);
  const used = reader.varint();
  const receipts = reader.list(SESSION_DEPTH, () => ({
    sequence: reader.varint(),
    receipt: reader.bytes(RECEIPT_BYTES),
  }));
  return reader.done() ? { used, receipts } : null;
}
