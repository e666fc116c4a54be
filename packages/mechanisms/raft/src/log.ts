import type { StoreOp, Token } from '@hypersync/interface';
import { NONE, withOneMore, withoutFirst, type StateWriter } from '@hypersync/consensus-kit';
import { decodeConfiguration, writeConfiguration, type Configuration } from './configuration.ts';
import { encodeEntry, memoryOfEntry, sizeOfEntry, writeEntry, type Entry } from './entry.ts';
import { isPackable, Pack, PACK_ENTRIES } from './pack.ts';

/** A place in the log: everything up to and with `index`. */
export interface LogPoint {
  readonly index: number;
  readonly term: number;
}

export const ORIGIN: LogPoint = { index: 0, term: 0 };

const KEY_END = 'log0'; // '0' follows '/'
export const LOG_PREFIX = 'log/';

const DIGITS = 14;
const LAST_TWO = Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, '0'));
/** Keys are made one after the other: all but the last two digits of the newest. */
let [high, start] = [-1, ''];

export function logKey(index: number): string {
  const above = Math.floor(index / 256);
  if (above !== high) [high, start] = [above, LOG_PREFIX + above.toString(16).padStart(DIGITS - 2, '0')];
  return start + LAST_TWO[index % 256]!;
}

/**
 * The replicated log in memory, and what of it is on disk: which entries still have to be written, which are written,
 * and up to where they are durable. Index 1 is the first entry; everything up to `base` has been compacted away.
 */
export class RaftLog {
  #base: LogPoint;
  /** A pack stands in the place of each of its entries. */
  #entries: (Entry | Pack)[];
  /** No entry beyond this index is packed. */
  #packed = 0;
  /** What the entries take in memory together. */
  #bytes = 0;
  /** The configuration as of `base` (its index may be earlier), then every one in the log: the last holds, committed or not. */
  #configurations: { readonly index: number; readonly configuration: Configuration }[];
  /** Up to here the entries are part of some persist effect. */
  #written: number;
  /** On disk there may be entries from here on that are no longer ours; 0 for none. */
  #eraseFrom = 0;
  /** Everything on disk up to here is to be deleted; 0 for nothing. */
  #dropTo = 0;
  #durable: number;
  #flights: readonly { readonly token: Token; index: number }[] = NONE;

  constructor(base: LogPoint, configuration: Configuration, entries: readonly Entry[]) {
    this.#base = base;
    this.#configurations = [{ index: base.index, configuration }];
    this.#entries = [];
    this.#written = base.index;
    this.#durable = base.index;
    this.append(entries);
    this.#written = this.lastIndex;
    this.#durable = this.lastIndex;
  }

  get base(): LogPoint {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#base.term;
  }

  /** Servers use the latest configuration in their log, whether it is committed or not (section 6). */
  get configuration(): Configuration {
    return this.#configurations.at(-1)!.configuration;
  }

  /** Index of the entry that `configuration` comes from. */
  get configurationIndex(): number {
    return this.#configurations.at(-1)!.index;
  }

  /** The configuration as of `index`, which is not before `base`. */
  configurationAt(index: number): Configuration {
    return this.#configurations.findLast((one, i) => i === 0 || one.index <= index)!.configuration;
  }

  /** Entries up to here survive a crash. */
  get durableIndex(): number {
    return this.#durable;
  }

  at(index: number): Entry | undefined {
    const held = this.#held(index);
    return held instanceof Pack ? held.at(index) : held;
  }

  #held(index: number): Entry | Pack | undefined {
    return this.#entries[index - this.#base.index - 1];
  }

  #memoryAt(index: number): number {
    const held = this.#held(index)!;
    return held instanceof Pack ? held.memoryAt(index) : memoryOfEntry(held);
  }

  /** Undefined where this log has no entry (any more). */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#held(index)?.term;
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#bytes += memoryOfEntry(entry);
      if (entry.kind !== 'config') continue;
      this.#configurations.push({ index: this.lastIndex, configuration: decodeConfiguration(entry.value)! });
    }
  }

  /** Forgets `index` and all after it: a leader's log says otherwise. */
  truncateFrom(index: number): void {
    for (let last = this.lastIndex; last >= index; last--) this.#bytes -= this.#memoryAt(last);
    this.#entries.length = index - this.#base.index - 1;
    while (this.configurationIndex >= index) this.#configurations.pop();
    if (index <= this.#written) {
      this.#eraseFrom = this.#eraseFrom === 0 ? index : Math.min(this.#eraseFrom, index);
      this.#written = index - 1;
    }
    // What is durable later under these tokens is no longer this log (openraft cecb5de8).
    this.#durable = Math.min(this.#durable, index - 1);
    for (const flight of this.#flights) flight.index = Math.min(flight.index, index - 1);
  }

  /** Entries from `from` on, at least one if there is one, no more than `maxBytes` beyond it. */
  slice(from: number, maxBytes: number): readonly Entry[] {
    let entries: readonly Entry[] = NONE;
    for (let index = from, bytes = 0; index <= this.lastIndex; index++) {
      const entry = this.at(index)!;
      bytes += sizeOfEntry(entry);
      if (bytes > maxBytes && index > from) break;
      entries = withOneMore(entries, entry);
    }
    return entries;
  }

  /** Entries up to `index` are committed, and seldom read again. Nothing changes but how they are kept. */
  pack(index: number): void {
    this.#packed = Math.max(this.#packed, this.#base.index);
    for (; this.#packed + PACK_ENTRIES <= index; this.#packed += PACK_ENTRIES) {
      const start = this.#packed - this.#base.index;
      const entries = this.#entries.slice(start, start + PACK_ENTRIES) as Entry[];
      const pack = Pack.of(this.#packed + 1, entries);
      if (pack !== null) this.#entries.fill(pack, start, start + PACK_ENTRIES);
      else for (const entry of entries) entry.encoded = undefined;
    }
  }

  /** The largest index not after `index` whose term is not after `term`: where two logs may agree (thesis 3.5, etcd). */
  lastNotAfter(index: number, term: number): number {
    let i = Math.min(index, this.lastIndex);
    while (i > this.#base.index && this.termAt(i)! > term) i--;
    return i;
  }

  /** Drops entries up to and with `index`, but keeps the last of them up to `retainedBytes`. */
  compact(index: number, retainedBytes: number): void {
    // Few entries are beyond `index` and few go; those that stay are not looked at.
    let beyond = 0;
    for (let newest = this.lastIndex; newest > index; newest--) beyond += this.#memoryAt(newest);
    let dropped = this.#base.index;
    while (this.#bytes - beyond > retainedBytes) this.#bytes -= this.#memoryAt(++dropped);
    const base = { index: dropped, term: this.termAt(dropped)! };
    const configuration = this.configurationAt(base.index);
    const later = this.#configurations.filter((one) => one.index > base.index);
    this.#configurations = [{ index: base.index, configuration }, ...later];
    this.#entries = this.#entries.slice(base.index - this.#base.index);
    this.#base = base;
    this.#dropTo = base.index;
    this.#written = Math.max(this.#written, base.index);
  }

  /** Starts anew behind a snapshot. */
  reset(base: LogPoint, configuration: Configuration): void {
    this.#base = base;
    this.#entries = [];
    this.#bytes = 0;
    this.#configurations = [{ index: base.index, configuration }];
    this.#written = base.index;
    this.#eraseFrom = 1;
    this.#dropTo = 0;
    this.#durable = 0;
    this.#flights = NONE;
  }

  /** The disk lacks something of it, or has something that is gone. */
  get isBehind(): boolean {
    return this.#written < this.lastIndex || this.#eraseFrom > 0 || this.#dropTo > 0;
  }

  /** The writes that bring the disk up to date. `inFlight` names the persist effect that holds them. */
  takeWrites(): readonly StoreOp[] {
    let writes: readonly StoreOp[] = NONE;
    if (this.#eraseFrom > 0)
      writes = withOneMore(writes, { op: 'delete-range', from: logKey(this.#eraseFrom), to: KEY_END });
    if (this.#dropTo > 0)
      writes = withOneMore(writes, { op: 'delete-range', from: LOG_PREFIX, to: logKey(this.#dropTo + 1) });
    this.#eraseFrom = 0;
    this.#dropTo = 0;
    for (let index = this.#written + 1; index <= this.lastIndex; index++) {
      const entry = this.at(index)!;
      writes = withOneMore(writes, { op: 'put', key: logKey(index), value: encodeEntry(entry) });
      // Most followers have been sent it in this step, too; for the others it is encoded again.
      if (!isPackable(entry)) entry.encoded = undefined;
    }
    this.#written = this.lastIndex;
    return writes;
  }

  /** Everything taken so far is durable once `token` is. */
  inFlight(token: Token): void {
    this.#flights = withOneMore(this.#flights, { token, index: this.#written });
  }

  durable(token: Token): void {
    const flights = this.#flights;
    let landed = 0;
    while (landed < flights.length && flights[landed]!.token <= token)
      this.#durable = Math.max(this.#durable, flights[landed++]!.index);
    this.#flights = withoutFirst(flights, landed);
  }

  clone(): RaftLog {
    const copy = new RaftLog(this.#base, this.#configurations[0]!.configuration, []);
    copy.#configurations = this.#configurations.slice();
    copy.#entries = this.#entries.slice();
    copy.#packed = this.#packed;
    copy.#bytes = this.#bytes;
    copy.#written = this.#written;
    copy.#eraseFrom = this.#eraseFrom;
    copy.#dropTo = this.#dropTo;
    copy.#durable = this.#durable;
    copy.#flights = this.#flights.map((flight) => ({ ...flight }));
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([{ ...this.#base }, this.#written, this.#eraseFrom, this.#dropTo, this.#durable]);
    state.list(this.#configurations, (writer, one) => {
      writer.varint(one.index);
      writeConfiguration(writer, one.configuration);
    });
    state.list(this.slice(this.#base.index + 1, Number.POSITIVE_INFINITY), writeEntry);
    state.list(this.#flights, (writer, flight) => void writer.varint(flight.token).varint(flight.index));
  }
}
