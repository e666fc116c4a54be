import { ByteWriter, KEY_BYTES, type ByteReader, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import { includesDot, readRange, writeRange, type DotRange } from './dots.ts';

/** The table keeps the last writes of the most recently used sessions. */
const MAX_SESSIONS = 4_096;
const SESSION_DEPTH = 16;
/** The number of older receipts that the table also keeps, for writes that would count twice if they were repeated. */
const MAX_OLDER = 16_384;

/**
 * What a write did. It changed nothing (`none`), a repetition would change nothing more (`idempotent`), or a repetition
 * would count twice (`cumulative`).
 */
const EFFECTS = ['none', 'idempotent', 'cumulative'] as const;

/** The record that a client's write has been applied with these dots. A delta carries the receipts of its dots. */
export interface Receipt extends DotRange {
  readonly session: number;
  readonly sequence: number;
  readonly effect: (typeof EFFECTS)[number];
}

/** An addition to the share with this origin, somewhere below the key. */
export interface Increment {
  readonly key: string;
  readonly origin: number;
  readonly amount: number;
}

/** A receipt as a member keeps it. */
export interface StoredReceipt extends Receipt {
  /** Its place in the order of arrival. */
  readonly order: number;
  /** The addition to a counter, if this member made one. The member needs it to cancel a duplicate. */
  readonly increment: Increment | null;
}

/** A receipt that the table has added or dropped, and that the storage has yet to follow. */
type ReceiptChange = readonly [receipt: StoredReceipt, isKept: boolean];
const KEPT = true;
const DROPPED = false;

export function writeReceipt(writer: ByteWriter, receipt: Receipt): void {
  writeRange(writer, receipt);
  writer.varint(receipt.session).varint(receipt.sequence).varint(EFFECTS.indexOf(receipt.effect));
}

export function readReceipt(reader: ByteReader, writers: number): Receipt {
  const { author, counter, length } = readRange(reader, writers);
  const session = reader.varint();
  const sequence = reader.varint();
  return { author, counter, length, session, sequence, effect: EFFECTS[reader.varint(EFFECTS.length - 1)]! };
}

export function encodeStoredReceipt(receipt: StoredReceipt): Uint8Array {
  const { order, increment } = receipt;
  const writer = new ByteWriter();
  writeReceipt(writer, receipt);
  writer.varint(order);
  if (increment !== null) writer.string(increment.key).varint(increment.origin).f64(increment.amount);
  return writer.finish();
}

export function readStoredReceipt(reader: ByteReader, writers: number): StoredReceipt {
  const receipt = readReceipt(reader, writers);
  const order = reader.varint();
  if (reader.done()) return toStored(receipt, order, null);
  return toStored(receipt, order, { key: reader.string(KEY_BYTES), origin: reader.varint(), amount: reader.f64() });
}

function toStored(receipt: Receipt, order: number, increment: Increment | null): StoredReceipt {
  const { author, counter, length, session, sequence, effect } = receipt;
  return { author, counter, length, session, sequence, effect, order, increment };
}

/**
 * The receipts of all members' recent writes. If several members applied one write, the table keeps the receipt of the
 * first writer in the list.
 */
export class ReceiptTable {
  /** In LRU order. Each session's receipts are sorted by sequence number. */
  #sessions = new Map<number, StoredReceipt[]>();
  /** By `idOf`, oldest first. */
  #older = new Map<string, StoredReceipt>();
  #order = 0;
  /** Empty between steps. */
  #changes: ReceiptChange[] = [];

  /** Returns the write's receipt, `new` if it has not been applied, or `forgotten` if it is too old to know. */
  find(session: number, sequence: number): StoredReceipt | 'new' | 'forgotten' {
    const recent = this.#sessions.get(session) ?? [];
    const isLatest = sequence > (recent.at(-1)?.sequence ?? -1);
    const found = isLatest ? undefined : recent.find((receipt) => receipt.sequence === sequence);
    if (found !== undefined) return found;
    const older = this.#older.size === 0 ? undefined : this.#older.get(idOf(session, sequence));
    return older ?? (recent.length === SESSION_DEPTH && sequence < recent[0]!.sequence ? 'forgotten' : 'new');
  }

  /** Adds the receipt of a write that has none. */
  add(receipt: Receipt, increment: Increment | null): void {
    const stored = toStored(receipt, this.#order + 1, increment);
    this.#changes.push([stored, KEPT]);
    this.#insert(stored);
  }

  /** Adds a peer's receipts, and returns those that they replace. */
  merge(receipts: readonly Receipt[]): StoredReceipt[] {
    const replaced: StoredReceipt[] = [];
    const accepted: Receipt[] = [];
    for (const receipt of receipts) {
      const known = this.find(receipt.session, receipt.sequence);
      if (typeof known !== 'string') {
        if (known.author <= receipt.author) continue;
        this.#remove(known);
        replaced.push(known);
      }
      accepted.push(receipt);
    }
    // Adding evicts, so it must follow all lookups.
    for (const receipt of accepted) this.add(receipt, null);
    return replaced;
  }

  restore(receipts: readonly StoredReceipt[]): void {
    for (const receipt of receipts.toSorted(byOrder)) this.#insert(receipt);
  }

  #insert(receipt: StoredReceipt): void {
    this.#order = receipt.order;
    const recent = this.#sessions.get(receipt.session) ?? [];
    recent.splice(recent.findLastIndex(({ sequence }) => sequence < receipt.sequence) + 1, 0, receipt);
    this.#sessions.delete(receipt.session); // moves it to the end
    this.#sessions.set(receipt.session, recent);
    if (recent.length > SESSION_DEPTH) this.#demote(recent.shift()!);
    for (const evicted of takeExcess(this.#sessions, MAX_SESSIONS)) for (const each of evicted) this.#demote(each);
  }

  /** Keeps a receipt that has left its session's recent writes only if a repetition would count twice. */
  #demote(receipt: StoredReceipt): void {
    if (receipt.effect === 'cumulative') this.#older.set(idOf(receipt.session, receipt.sequence), receipt);
    else this.#changes.push([receipt, DROPPED]);
    for (const evicted of takeExcess(this.#older, MAX_OLDER)) this.#changes.push([evicted, DROPPED]);
  }

  #remove(receipt: StoredReceipt): void {
    const recent = this.#sessions.get(receipt.session) ?? [];
    if (recent.includes(receipt)) recent.splice(recent.indexOf(receipt), 1);
    else this.#older.delete(idOf(receipt.session, receipt.sequence));
    this.#changes.push([receipt, DROPPED]);
  }

  /** Returns the receipts that a replica with this vector has not received, oldest first. */
  beyond(vector: Vector): Receipt[] {
    const found: StoredReceipt[] = [];
    for (const group of [this.#older.values(), ...this.#sessions.values()]) {
      for (const receipt of group) if (!includesDot(vector, receipt)) found.push(receipt);
    }
    return found.sort(byOrder);
  }

  takeChanges(): readonly ReceiptChange[] {
    return this.#changes.splice(0);
  }

  clone(): ReceiptTable {
    const copy = new ReceiptTable();
    copy.#sessions = new Map([...this.#sessions].map(([session, recent]) => [session, [...recent]]));
    copy.#older = new Map(this.#older);
    copy.#order = this.#order;
    copy.#changes = [...this.#changes];
    return copy;
  }

  writeTo(state: StateWriter): void {
    const groups = [[...this.#older.values()], ...this.#sessions.values()];
    state.varint(this.#order).data(groups.map((group) => group.map(encodeStoredReceipt)));
  }
}

function idOf(session: number, sequence: number): string {
  return `${session}/${sequence}`;
}

function byOrder(a: StoredReceipt, b: StoredReceipt): number {
  return a.order - b.order;
}

/** Finding a map's first entry skips all deleted ones, so entries are evicted in batches of this size. */
const EVICTION_BATCH = 128;

/** Removes and returns the first values of a map that has grown well beyond `size`. */
function takeExcess<K, V>(map: Map<K, V>, size: number): V[] {
  if (map.size < size + EVICTION_BATCH) return [];
  const excess = map.entries().take(EVICTION_BATCH).toArray();
  for (const [key] of excess) map.delete(key);
  return excess.map(([, value]) => value);
}
