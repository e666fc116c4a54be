import { NO_SESSION_ID } from '@hypersync/interface';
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

/** A session is kept encoded, because every write persists it, and only a retry reads it. */
interface StoredSession {
  readonly used: number;
  /** The sequence number of its last receipt. */
  readonly highest: number;
  readonly record: Uint8Array;
}

/**
 * A deduplication table for mechanisms without a total order. A retry with the same session and sequence number gets
 * the stored receipt, which is the mechanism's own encoding of the outcome, and is not applied again. Session 0 is not
 * deduplicated.
 */
export class SessionTable {
  /** In LRU order if `#isInOrder` is true. After `restore`, `#evict` sorts it on demand. */
  #sessions = new Map<number, StoredSession>();
  #isInOrder = true;
  #uses = 0;

  /**
   * Returns the operation's receipt, or `forgotten` if the operation is older than all receipts of a full session.
   * Otherwise returns `new`. An evicted session leaves no trace, so its operations count as `new` again.
   */
  find(session: number, sequence: number): Uint8Array | 'new' | 'forgotten' {
    const stored = session === NO_SESSION_ID ? undefined : this.#sessions.get(session);
    if (stored === undefined || sequence > stored.highest) return 'new';
    const { receipts } = readSession(stored.record)!;
    const found = receipts.find((receipt) => receipt.sequence === sequence);
    if (found !== undefined) return found.receipt;
    return receipts.length === SESSION_DEPTH && sequence < receipts[0]!.sequence ? 'forgotten' : 'new';
  }

  /** Records an applied operation. Returns the session's encoded record to persist, and the evicted session, if any. */
  note(session: number, sequence: number, receipt: Uint8Array): { record: Uint8Array; evicted: number | null } {
    this.#uses++;
    const noted = withReceipt(this.#sessions.get(session), this.#uses, { sequence, receipt });
    this.#sessions.delete(session); // moves it to the end of the insertion order
    this.#sessions.set(session, noted);
    return { record: noted.record, evicted: this.#sessions.size > MAX_SESSIONS ? this.#evict() : null };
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
    this.#sessions.set(session, toStored(known));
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
    state.map(this.#sessions, (writer, { record }) => writer.raw(record));
  }
}

function withReceipt(stored: StoredSession | undefined, used: number, added: Receipt): StoredSession {
  if (stored === undefined) return toStored({ used, receipts: [added] });
  if (added.sequence <= stored.highest) {
    const receipts = [...readSession(stored.record)!.receipts, added].sort((a, b) => a.sequence - b.sequence);
    return toStored({ used, receipts: receipts.slice(-SESSION_DEPTH) });
  }

  const reader = new ByteReader(stored.record);
  reader.varint(); // the previous use
  const count = reader.varint();
  if (count === SESSION_DEPTH) readReceipt(reader); // drops the oldest
  const writer = new ByteWriter().varint(used).varint(Math.min(count + 1, SESSION_DEPTH));
  writer.raw(stored.record.subarray(stored.record.length - reader.remaining));
  writeReceipt(writer, added);
  return { used, highest: added.sequence, record: writer.finish() };
}

function toStored({ used, receipts }: Session): StoredSession {
  const record = new ByteWriter().varint(used).list(receipts, writeReceipt).finish();
  return { used, highest: receipts.at(-1)?.sequence ?? -1, record };
}

function readReceipt(reader: ByteReader): Receipt {
  return { sequence: reader.varint(), receipt: reader.part(RECEIPT_BYTES) };
}

function writeReceipt(writer: ByteWriter, { sequence, receipt }: Receipt): void {
  writer.varint(sequence).bytes(receipt);
}

function readSession(record: Uint8Array): Session | null {
  const reader = new ByteReader(record);
  const used = reader.varint();
  const receipts = reader.list(SESSION_DEPTH, () => readReceipt(reader));
  return reader.done() ? { used, receipts } : null;
}
