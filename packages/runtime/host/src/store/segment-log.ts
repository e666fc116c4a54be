import type { AbiReader, AbiWriter } from '@hypersync/interface';
import { readVerified, refOf, type BlobRef, type BlobStore } from '../checkpoint/blob-store.ts';
import { damagedBlob } from '../checkpoint/damage.ts';
import type { WriteBlob } from '../checkpoint/persistence.ts';
import { HEADER_BYTES, isIntact, lengthAt, lengthOf, readRecord, SEGMENT_SPAN, writeRecord } from './record.ts';
import type { Locator, LogRecord, NewRecord } from './record.ts';
import type { Geometry } from './settings.ts';

/** A sealed segment. */
export interface Segment extends BlobRef {
  readonly number: number;
  /** The store's revision when the segment was sealed. No change in it is later. */
  readonly lastRevision: number;
  /** The size of its records, without those that were only moved. */
  readonly writtenBytes: number;
  /** The store's revision when its current records were moved away; 0 until then. */
  sweptAt: number;
}

const LINK_BYTES = 32;
/** The first read of a record covers this much, which is enough for most. */
const READ_AHEAD_BYTES = 2048;

/**
 * The append-only log that holds all keys and values. Its content depends only on the commands, so it is identical on
 * all members. Each segment is hashed once, when it is sealed, which makes a digest of the whole state cheap.
 */
export class SegmentLog {
  readonly #blobs: BlobStore;
  readonly #limits: Geometry;
  #segments: Segment[] = [];
  /** The content of sealed segments that are not on disk yet, by hash. */
  readonly #unwritten = new Map<string, Buffer>();
  /** The number of the open segment. */
  #number = 1;
  #open = Buffer.alloc(4096);
  #length = LINK_BYTES;
  #records = 0;
  #writtenBytes = 0;

  constructor(blobs: BlobStore, limits: Geometry) {
    this.#blobs = blobs;
    this.#limits = limits;
  }

  /** The sealed segments, oldest first. Their numbers are consecutive. */
  get segments(): readonly Segment[] {
    return this.#segments;
  }

  /** How full the open segment is. It reaches 1 at either limit of the geometry. */
  get fill(): number {
    return Math.max(this.#length / this.#limits.bytes, this.#records / this.#limits.records);
  }

  /** The locator that the next record gets, unless the segment is sealed first. */
  get end(): Locator {
    return this.#number * SEGMENT_SPAN + this.#length;
  }

  /** A view of the open segment. It starts with the hash of the last sealed one, and so identifies the whole log. */
  get openSegment(): Uint8Array {
    return this.#open.subarray(0, this.#length);
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { size }) => sum + size, this.#length);
  }

  segment(number: number): Segment | undefined {
    return this.#segments[number - (this.#number - this.#segments.length)];
  }

  append(record: NewRecord): Locator {
    const [locator, length] = [this.end, lengthOf(record)];
    if (this.#length + length > this.#open.length) this.#reallocate(2 * (this.#length + length));
    writeRecord(this.#open, this.#length, record);
    this.#length += length;
    this.#records++;
    if (record.kind !== 'moved') this.#writtenBytes += length;
    return locator;
  }

  /** Seals the open segment. Returns null if it is empty. */
  seal(revision: number): Segment | null {
    if (this.#records === 0) return null;
    const bytes = this.#open.subarray(0, this.#length);
    const facts = { number: this.#number++, lastRevision: revision, writtenBytes: this.#writtenBytes, sweptAt: 0 };
    const segment = { ...refOf(bytes), ...facts };
    this.#segments.push(segment);
    this.#unwritten.set(segment.hash, bytes);
    this.#begin(Buffer.from(segment.hash, 'hex'), bytes.length + (bytes.length >> 3));
    return segment;
  }

  dropOldest(): void {
    this.#segments.shift();
  }

  /** Writes those of the segments that are still only in memory. */
  async persist(segments: readonly Segment[], write: WriteBlob): Promise<void> {
    for (const segment of segments) {
      const bytes = this.#unwritten.get(segment.hash);
      if (bytes !== undefined) await write(segment, bytes);
      this.#unwritten.delete(segment.hash);
    }
  }

  /**
   * Returns a record, or null if its segment has been dropped.
   *
   * @throws HS-2024 if it is corrupt.
   */
  read(locator: Locator): LogRecord | null {
    const [number, offset] = [Math.floor(locator / SEGMENT_SPAN), locator % SEGMENT_SPAN];
    if (number === this.#number) return readRecord(this.#open, offset, locator);
    const segment = this.segment(number);
    if (segment === undefined) return null;
    const unwritten = this.#unwritten.get(segment.hash);
    if (unwritten !== undefined) return readRecord(unwritten, offset, locator);
    let bytes = this.#blobs.read(segment.hash, offset, READ_AHEAD_BYTES);
    const length = bytes.length < HEADER_BYTES ? 0 : Math.min(lengthAt(bytes, 0), segment.size);
    if (length > bytes.length) bytes = this.#blobs.read(segment.hash, offset, length);
    if (!isIntact(bytes, 0)) throw damagedBlob(this.#blobs, segment.hash, offset, 'the checksum of a record is wrong');
    return readRecord(bytes, 0, locator);
  }

  /** Yields the records of one segment, sealed or open, from an offset on. */
  *records(number: number, from = 0): Generator<LogRecord> {
    const segment = this.segment(number);
    const bytes =
      segment === undefined
        ? this.#open.subarray(0, number === this.#number ? this.#length : 0)
        : (this.#unwritten.get(segment.hash) ?? readVerified(this.#blobs, segment));
    for (let at = Math.max(from, LINK_BYTES); at < bytes.length;) {
      const record = readRecord(bytes, at, number * SEGMENT_SPAN + at);
      yield record;
      at += record.length;
    }
  }

  /** Encodes what the segments' blobs do not say. The open segment must be empty. */
  write(writer: AbiWriter): void {
    writer.uint(this.#number);
    writer.bytes(this.#open.subarray(0, LINK_BYTES));
    for (const { lastRevision, writtenBytes, sweptAt } of this.#segments)
      for (const number of [lastRevision, writtenBytes, sweptAt]) writer.uint(number);
  }

  restore(reader: AbiReader, blobs: readonly BlobRef[]): void {
    this.#number = reader.uint();
    this.#begin(reader.bytes(), 4096);
    this.#segments = blobs.map((ref, i) => ({
      ...ref,
      number: this.#number - blobs.length + i,
      lastRevision: reader.uint(),
      writtenBytes: reader.uint(),
      sweptAt: reader.uint(),
    }));
  }

  #begin(link: Uint8Array, capacity: number): void {
    this.#open = Buffer.allocUnsafeSlow(capacity);
    this.#open.set(link);
    this.#length = LINK_BYTES;
    this.#records = this.#writtenBytes = 0;
  }

  #reallocate(capacity: number): void {
    const larger = Buffer.allocUnsafeSlow(capacity);
    this.#open.copy(larger, 0, 0, this.#length);
    this.#open = larger;
  }
}
