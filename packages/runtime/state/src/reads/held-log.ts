import { codes, HyperSyncError } from '@hypersync/base';
import type { IsolatedKeyspace } from '../kv/keyspace/isolated-keyspace.ts';
import { HEADER_BYTES, offsetOf, readRecord, SEGMENT_SPAN, viewRecord } from '../kv/model/record.ts';
import type { Locator, LogRecord, RecordView } from '../kv/model/record.ts';
import { Refusal } from '../kv/model/refusal.ts';
import type { SegmentHold } from '../kv/log/segment-holds.ts';
import type { Segment } from '../kv/log/segment-log.ts';

/** A record without its value. The key has one character for each byte. */
export type StoredEntry = Omit<LogRecord, 'value'>;

/** The log of a store, including the segments that it drops from now on. */
export class HeldLog {
  readonly keyspace: IsolatedKeyspace;
  /** The oldest revision whose records it has. */
  readonly oldestRevision: number;
  readonly #space: number;
  readonly #hold: SegmentHold<Segment>;

  constructor(keyspace: IsolatedKeyspace) {
    this.keyspace = keyspace;
    this.oldestRevision = keyspace.state.compactRevision;
    this.#space = keyspace.state.active.id;
    this.#hold = keyspace.log.holds.open();
  }

  /** False once a backup has been restored, which changes what the records mean. */
  get isCurrent(): boolean {
    return this.keyspace.state.active.id === this.#space;
  }

  /**
   * Notes that the reader is making progress.
   * @throws Refusal if it has been idle for so long that it has lost its segments.
   */
  renew(): void {
    const { log, state } = this.keyspace;
    if (!log.holds.isOpen(this.#hold)) throw new Refusal('compacted', state.compactRevision);
    this.#hold.usedAt = performance.now();
  }

  /** Stops holding the segments that are written from now on. */
  freeze(): void {
    this.#hold.upTo = Math.floor(this.keyspace.log.end / SEGMENT_SPAN);
  }

  close(): void {
    this.keyspace.log.holds.close(this.#hold);
  }

  /** Returns a closed segment. */
  segment(number: number): Segment | undefined {
    return this.keyspace.log.segment(number) ?? this.#hold.dropped.get(number);
  }

  /** Returns the number of the first segment that may have a change after a revision. */
  firstSegmentAfter(revision: number): number {
    const { log } = this.keyspace;
    const first = [...this.#hold.dropped.values(), ...log.segments].find(({ lastRevision }) => lastRevision > revision);
    return first?.number ?? Math.floor(log.end / SEGMENT_SPAN);
  }

  /** Follows a reference from another record. Returns null if there is none, or its target has been reclaimed. */
  follow(reference: Locator): StoredEntry | null {
    const locator = this.keyspace.relocations.find(reference) ?? reference;
    const number = Math.floor(locator / SEGMENT_SPAN);
    const exists = number === Math.floor(this.keyspace.log.end / SEGMENT_SPAN) || this.segment(number) !== undefined;
    return exists ? this.entryAt(locator) : null;
  }

  /** @throws HS-2024 if the record is corrupt. */
  entryAt(locator: Locator): StoredEntry {
    const offset = offsetOf(locator);
    const { start, bytes } = this.keyspace.log.readRecordBytes(this.#segmentOf(locator), offset, 0);
    // An entry may be kept, and a view of the value would keep all these bytes alive.
    const { value: _, ...entry } = this.keyspace.dated(readRecord(bytes, offset - start, locator));
    return entry;
  }

  /**
   * Returns a record in place, until the next read. Its value is there only if it is at most `maxValueBytes` long.
   * @throws HS-2024 if the record is corrupt.
   */
  viewAt(locator: Locator, maxValueBytes: number): RecordView {
    const offset = offsetOf(locator);
    const { start, bytes } = this.keyspace.log.readRecordBytes(this.#segmentOf(locator), offset, maxValueBytes, true);
    return this.keyspace.dated(viewRecord(bytes, offset - start));
  }

  /** Returns a view of a part of a value. It may keep a whole segment alive. */
  readValue({ locator, key }: Pick<StoredEntry, 'locator' | 'key'>, offset: number, length: number): Uint8Array {
    const valueAt = offsetOf(locator) + HEADER_BYTES + key.length;
    return this.keyspace.log.readBytes(this.#segmentOf(locator), valueAt + offset, length);
  }

  /** Returns undefined for the open segment. */
  #segmentOf(locator: Locator): Segment | undefined {
    const { log } = this.keyspace;
    const number = Math.floor(locator / SEGMENT_SPAN);
    const segment = this.segment(number);
    if (segment === undefined && number !== Math.floor(log.end / SEGMENT_SPAN))
      throw new HyperSyncError(codes.nodeNotRunning, 'The state has been replaced.');
    return segment;
  }
}
