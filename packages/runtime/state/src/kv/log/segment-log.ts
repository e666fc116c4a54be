import { crc32 } from 'node:zlib';
import { freeBuffer } from '@hypersync/base/buffer-memory';
import type { AbiReader, AbiWriter } from '@hypersync/interface';
import { readVerified, refOf, type BlobRef, type BlobStore } from '../../checkpoint/blob-store.ts';
import { damagedBlob } from '../../checkpoint/damage.ts';
import type { WriteBlob } from '../../checkpoint/persistence.ts';
import {
  HEADER_BYTES,
  keyLengthAt,
  lengthAt,
  lengthOf,
  offsetOf,
  readRecord,
  SEGMENT_SPAN,
  writeRecord,
} from '../model/record.ts';
import type { Locator, LogRecord, NewRecord } from '../model/record.ts';
import { SegmentHolds } from './segment-holds.ts';
import type { Geometry } from '../model/settings.ts';

/** A closed segment. */
export interface Segment extends BlobRef {
  readonly number: number;
  /** The store's revision when the segment was closed. No change in it is later. */
  readonly lastRevision: number;
  /** The size of its records, without those that were only moved. */
  readonly writtenBytes: number;
  /** The store's revision when its current records were moved away; 0 until then. */
  sweptAt: number;
}

/** The size of the previous segment's SHA-256, with which each segment starts. */
const LINK_BYTES = 32;
/** Closed segments are read in pages of this size, each of which has a CRC-32. */
const PAGE_BYTES = 2048;
/** The most that is read beyond what has been asked for. */
const MAX_READ_AHEAD = 32 * PAGE_BYTES;

/** Verified bytes of a segment, and the offset at which they start in it. */
export interface Extent {
  readonly start: number;
  readonly bytes: Buffer;
}

/** Consecutive pages of a closed segment. */
interface Pages extends Extent {
  readonly segment: Segment;
  /** Whether the next read may overwrite them. */
  readonly isTransient: boolean;
}

/**
 * The append-only log that holds all keys and values. Its content depends only on the commands, so it is identical on
 * all members. Each segment is hashed once, when it is closed, which makes a digest of the whole state cheap.
 *
 * A record's own checksum cannot show that the record belongs at its position, so reads are verified against page
 * checksums instead. The page checksums are computed from content that matches the segment's hash, and are kept outside
 * the segment.
 */
export class SegmentLog {
  readonly holds = new SegmentHolds<Segment>();
  readonly #blobs: BlobStore;
  readonly #limits: Geometry;
  readonly #storedChecksums: (segment: Segment) => Buffer | undefined;
  #segments: Segment[] = [];
  /** The page checksums of the segments that have been written or read. They take 2 MiB for each GiB. */
  readonly #checksums = new WeakMap<Segment, Buffer>();
  /** The pages of the last read. Keys that are listed together were often written together. */
  #lastRead: Pages | null = null;
  /** Takes the pages of transient reads, so that a long list leaves no buffers to collect. */
  readonly #scratch = Buffer.allocUnsafeSlow(2 * MAX_READ_AHEAD);
  /**
   * The expected length of the next record: that of the last record, up to a page. Most reads then take one system
   * call.
   */
  #expectedBytes = HEADER_BYTES;
  /** Doubles with each read that continues the previous read, so that neighboring records share a system call. */
  #readAhead = 0;
  /** The content of closed segments that are not on disk yet, by hash. */
  readonly #unwritten = new Map<string, Buffer>();
  /** The buffers of open and unwritten segments into which a reader may hold a view. All others are freed after use. */
  readonly #lent = new WeakSet<ArrayBufferLike>();
  /** The number of the open segment. */
  #number = 1;
  #open = Buffer.alloc(4096);
  #length = LINK_BYTES;
  #records = 0;
  #writtenBytes = 0;

  /** @param storedChecksums Returns an earlier result of `computeChecksums`, if one was kept. */
  constructor(blobs: BlobStore, limits: Geometry, storedChecksums: (segment: Segment) => Buffer | undefined) {
    this.#blobs = blobs;
    this.#limits = limits;
    this.#storedChecksums = storedChecksums;
  }

  /** The closed segments, oldest first. Their numbers are consecutive. */
  get segments(): readonly Segment[] {
    return this.#segments;
  }

  /** How full the open segment is. It reaches 1 at either limit of the geometry. */
  get fill(): number {
    return Math.max(this.#length / this.#limits.bytes, this.#records / this.#limits.records);
  }

  /** The locator that the next record gets, unless the segment is closed first. */
  get end(): Locator {
    return this.#number * SEGMENT_SPAN + this.#length;
  }

  /** A view of the open segment. It starts with the hash of the previous segment, and so identifies the whole log. */
  get openSegment(): Uint8Array {
    return this.#lend(this.#open).subarray(0, this.#length);
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { size }) => sum + size, this.#length);
  }

  segment(number: number): Segment | undefined {
    return this.#segments[number - (this.#number - this.#segments.length)];
  }

  append(record: NewRecord): Locator {
    const locator = this.end;
    const length = lengthOf(record);
    if (this.#length + length > this.#open.length) this.#reallocate(2 * (this.#length + length));
    writeRecord(this.#open, this.#length, record);
    this.#length += length;
    this.#records++;
    if (record.kind !== 'moved') this.#writtenBytes += length;
    return locator;
  }

  /** Closes the open segment and returns it, or null if it is empty. The name `seal` is in the published types. */
  seal(revision: number): Segment | null {
    if (this.#records === 0) return null;
    const bytes = this.#open.subarray(0, this.#length);
    const facts = { number: this.#number++, lastRevision: revision, writtenBytes: this.#writtenBytes, sweptAt: 0 };
    const segment = { ...refOf(bytes), ...facts };
    this.#segments.push(segment);
    this.#unwritten.set(segment.hash, bytes);
    this.#rememberChecksums(segment, bytes);
    this.#begin(Buffer.from(segment.hash, 'hex'), bytes.length + (bytes.length >> 3));
    return segment;
  }

  dropOldest(): void {
    const oldest = this.#segments.shift();
    if (oldest !== undefined) this.holds.retain(oldest);
  }

  /** Writes those of the segments that are still only in memory. */
  async persist(segments: readonly Segment[], write: WriteBlob): Promise<void> {
    for (const segment of segments) {
      const bytes = this.#unwritten.get(segment.hash);
      if (bytes === undefined) continue;
      await write(segment, bytes);
      this.#unwritten.delete(segment.hash);
      this.#freeUnlessLent(bytes);
    }
  }

  /**
   * Returns a record, or null if its segment has been dropped.
   *
   * @throws HS-2024 if it is corrupt.
   */
  read(locator: Locator): LogRecord | null {
    const number = Math.floor(locator / SEGMENT_SPAN);
    const offset = offsetOf(locator);
    const segment = this.segment(number);
    if (segment === undefined && number !== this.#number) return null;
    const { start, bytes } = this.readRecordBytes(segment, offset, Number.POSITIVE_INFINITY);
    return readRecord(bytes, offset - start, locator);
  }

  /**
   * Returns bytes that include the record at an offset, without its value if that is longer than `maxValueBytes`. The
   * segment is as for `readBytes`.
   *
   * @param isTransient Whether the caller is done with the bytes before the next read.
   * @throws HS-2024 if they are corrupt.
   */
  readRecordBytes(segment: Segment | undefined, offset: number, maxValueBytes: number, isTransient = false): Extent {
    const head = this.#extent(segment, offset, offset + HEADER_BYTES, isTransient);
    const at = offset - head.start;
    const whole = lengthAt(head.bytes, at);
    const withoutValue = HEADER_BYTES + keyLengthAt(head.bytes, at);
    const length = whole - withoutValue > maxValueBytes ? withoutValue : whole;
    this.#expectedBytes = Math.min(length, PAGE_BYTES);
    return at + length <= head.bytes.length ? head : this.#extent(segment, offset, offset + length, isTransient);
  }

  /**
   * Returns a view of verified bytes. `segment` is a closed segment, which may be dropped but held, or undefined for
   * the open segment.
   *
   * @throws HS-2024 if they are corrupt.
   */
  readBytes(segment: Segment | undefined, offset: number, length: number): Buffer {
    const { start, bytes } = this.#extent(segment, offset, offset + length);
    return bytes.subarray(offset - start, offset - start + length);
  }

  /** Yields the records of one segment from an offset on. For a segment that is dropped but held, pass `segment`. */
  *records(number: number, from = 0, segment = this.segment(number)): Generator<LogRecord> {
    const bytes =
      segment === undefined
        ? this.#lend(this.#open).subarray(0, number === this.#number ? this.#length : 0)
        : this.#content(segment);
    for (let at = Math.max(from, LINK_BYTES); at < bytes.length;) {
      const record = readRecord(bytes, at, number * SEGMENT_SPAN + at);
      yield record;
      at += record.length;
    }
  }

  /** Returns the checksums of a segment's pages. It reads the segment unless that has been done before. */
  computeChecksums(segment: Segment): Buffer {
    return this.#checksums.get(segment) ?? this.#rememberChecksums(segment, this.#content(segment));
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

  #content(segment: Segment): Buffer {
    const bytes = this.#unwritten.get(segment.hash) ?? readVerified(this.#blobs, segment);
    this.#rememberChecksums(segment, bytes);
    return this.#lend(bytes);
  }

  #rememberChecksums(segment: Segment, content: Buffer): Buffer {
    let checksums = this.#checksums.get(segment);
    if (checksums !== undefined) return checksums;
    checksums = Buffer.alloc(4 * Math.ceil(content.length / PAGE_BYTES));
    for (let at = 0; at < content.length; at += PAGE_BYTES)
      checksums.writeUInt32LE(crc32(content.subarray(at, at + PAGE_BYTES)), (4 * at) / PAGE_BYTES);
    this.#checksums.set(segment, checksums);
    return checksums;
  }

  /** Returns bytes that include those from `from` up to but excluding `to`. */
  #extent(segment: Segment | undefined, from: number, to: number, isTransient = false): Extent {
    if (segment === undefined) return { start: 0, bytes: this.#lend(this.#open) };
    const last = isTransient || this.#lastRead?.isTransient === false ? this.#lastRead : null;
    const lastEnd = last?.segment === segment && from >= last.start ? last.start + last.bytes.length : null;
    if (last !== null && lastEnd !== null && to <= lastEnd) return last;
    const unwritten = this.#unwritten.get(segment.hash);
    if (unwritten !== undefined) return { start: 0, bytes: this.#lend(unwritten) };
    const continues = lastEnd !== null && from < lastEnd + PAGE_BYTES;
    this.#readAhead = continues ? Math.min(2 * this.#readAhead + PAGE_BYTES, MAX_READ_AHEAD) : 0;
    return this.#readPages(segment, from, Math.max(to, from + this.#expectedBytes + this.#readAhead), isTransient);
  }

  /** Reads and verifies the pages that cover the bytes from `from` up to `to`, or up to the end of the segment. */
  #readPages(segment: Segment, from: number, to: number, isTransient: boolean): Pages {
    let checksums = this.#checksums.get(segment);
    if (checksums === undefined) {
      checksums = this.#storedChecksums(segment) ?? this.computeChecksums(segment);
      this.#checksums.set(segment, checksums);
    }
    const start = from - (from % PAGE_BYTES);
    const end = Math.min(Math.ceil(to / PAGE_BYTES) * PAGE_BYTES, segment.size);
    // A read that fails may have overwritten the last one.
    this.#lastRead = null;
    const bytes = this.#blobs.read(segment.hash, start, end - start, isTransient ? this.#scratch : undefined);
    if (start + bytes.length < end)
      throw damagedBlob(this.#blobs, segment.hash, start + bytes.length, 'it is truncated');
    for (let at = 0; at < bytes.length; at += PAGE_BYTES)
      if (crc32(bytes.subarray(at, at + PAGE_BYTES)) !== checksums.readUInt32LE((4 * (start + at)) / PAGE_BYTES))
        throw damagedBlob(this.#blobs, segment.hash, start + at, 'the checksum of a page is wrong');
    return (this.#lastRead = { segment, start, bytes, isTransient });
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
    this.#freeUnlessLent(this.#open);
    this.#open = larger;
  }

  #lend(bytes: Buffer): Buffer {
    this.#lent.add(bytes.buffer);
    return bytes;
  }

  #freeUnlessLent({ buffer }: Buffer): void {
    if (!this.#lent.has(buffer)) freeBuffer(new Uint8Array(buffer));
  }
}
