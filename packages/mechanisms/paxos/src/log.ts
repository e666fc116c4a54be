import type { StoreOp, Token } from '@hypersync/interface';
import { ByteWriter, type StateWriter } from '@hypersync/consensus-kit';
import { memoryOfEntry, sizeOfEntry, writeEntry, type Entry } from './entry.ts';

const KEY_END = 'log0'; // '0' sorts directly after '/'
export const LOG_PREFIX = 'log/';

export function logKey(index: number): string {
  return LOG_PREFIX + index.toString(16).padStart(14, '0');
}

/**
 * The in-memory accepted sequence, with its persistence state. Indexes start at 1, and entries up to `base` have been
 * trimmed. The accepted ballot applies to the whole sequence and is stored separately.
 */
export class SequenceLog {
  #base: number;
  #entries: Entry[];
  /** Entries up to this index have been included in a persist effect. */
  #written: number;
  /** First index of the truncated suffix that must still be deleted from disk; 0 if none. */
  #eraseFrom = 0;
  /** Last index of the trimmed prefix that must still be deleted from disk; 0 if none. */
  #dropTo = 0;
  #durable: number;
  readonly #pendingWrites: { readonly token: Token; index: number }[] = [];

  constructor(base: number, entries: readonly Entry[]) {
    this.#base = base;
    this.#entries = entries.slice();
    this.#written = this.length;
    this.#durable = this.length;
  }

  get base(): number {
    return this.#base;
  }

  /** Index of the last entry, which is the number of entries including trimmed ones. */
  get length(): number {
    return this.#base + this.#entries.length;
  }

  /** Entries up to this index survive a crash. */
  get durableLength(): number {
    return this.#durable;
  }

  at(index: number): Entry | undefined {
    return this.#entries[index - this.#base - 1];
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) this.#entries.push(entry);
  }

  /** Keeps the first `length` entries. The rest conflict with a higher ballot's log. */
  truncate(length: number): void {
    if (length >= this.length) return;
    this.#entries.length = length - this.#base;
    if (length < this.#written) {
      this.#eraseFrom = this.#eraseFrom === 0 ? length + 1 : Math.min(this.#eraseFrom, length + 1);
      this.#written = length;
    }
    // Writes still in flight contain the removed entries, so they must not mark the replacements as durable.
    this.#durable = Math.min(this.#durable, length);
    for (const write of this.#pendingWrites) write.index = Math.min(write.index, length);
  }

  /** Returns up to `maxBytes` of the entries in (`from`, `to`]. The first entry is included whatever its size. */
  slice(from: number, to: number, maxBytes: number): readonly Entry[] {
    const start = from - this.#base;
    const limit = Math.min(to - this.#base, this.#entries.length);
    let bytes = 0;
    let end = start;
    while (end < limit) {
      bytes += sizeOfEntry(this.#entries[end]!);
      if (bytes > maxBytes && end > start) break;
      end++;
    }
    return this.#entries.slice(start, end);
  }

  /** Returns the memory that the entries in (`from`, `to`] take. None of them may have been trimmed. */
  memoryBetween(from: number, to: number): number {
    let bytes = 0;
    for (let index = from + 1; index <= to; index++) bytes += memoryOfEntry(this.at(index)!);
    return bytes;
  }

  /** Discards the entries up to `index`, except for the newest `retainedBytes` of them. */
  trim(index: number, retainedBytes: number): void {
    let base = index;
    let bytes = 0;
    while (base > this.#base) {
      bytes += memoryOfEntry(this.at(base)!);
      if (bytes > retainedBytes) break;
      base--;
    }
    this.#entries = this.#entries.slice(base - this.#base);
    this.#base = base;
    this.#dropTo = base;
    this.#written = Math.max(this.#written, base);
  }

  /** Discards the whole log and restarts it after an installed snapshot. */
  reset(base: number): void {
    this.#base = base;
    this.#entries = [];
    this.#written = base;
    this.#eraseFrom = 1;
    this.#dropTo = 0;
    this.#durable = 0;
    this.#pendingWrites.length = 0;
  }

  /** Adds the writes that bring the disk up to date. Pass the token of their persist effect to `inFlight`. */
  takeWrites(writes: StoreOp[]): void {
    if (this.#eraseFrom > 0) writes.push({ op: 'delete-range', from: logKey(this.#eraseFrom), to: KEY_END });
    if (this.#dropTo > 0) writes.push({ op: 'delete-range', from: LOG_PREFIX, to: logKey(this.#dropTo + 1) });
    this.#eraseFrom = 0;
    this.#dropTo = 0;
    for (let index = this.#written + 1; index <= this.length; index++) {
      const entry = this.at(index)!;
      const writer = new ByteWriter(sizeOfEntry(entry));
      writeEntry(writer, entry);
      writes.push({ op: 'put', key: logKey(index), value: writer.finish() });
    }
    this.#written = this.length;
  }

  /** Records that all writes taken so far become durable with `token`. */
  inFlight(token: Token): void {
    this.#pendingWrites.push({ token, index: this.#written });
  }

  durable(token: Token): void {
    while (this.#pendingWrites.length > 0 && this.#pendingWrites[0]!.token <= token)
      this.#durable = Math.max(this.#durable, this.#pendingWrites.shift()!.index);
  }

  clone(): SequenceLog {
    const copy = new SequenceLog(this.#base, this.#entries);
    copy.#written = this.#written;
    copy.#eraseFrom = this.#eraseFrom;
    copy.#dropTo = this.#dropTo;
    copy.#durable = this.#durable;
    for (const write of this.#pendingWrites) copy.#pendingWrites.push({ ...write });
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#base, this.#written, this.#eraseFrom, this.#dropTo, this.#durable]);
    state.list(this.#entries, writeEntry);
    state.list(this.#pendingWrites, (writer, write) => void writer.varint(write.token).varint(write.index));
  }
}
