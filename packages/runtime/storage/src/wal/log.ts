import { join } from 'node:path';
import type { Random } from '@hypersync/base';
import { freeBuffer } from '@hypersync/base/buffer-memory';
import { createAtomically } from '../durable-file.ts';
import type { LogFile, LogFiles } from '../log-files.ts';
import { frame, SECTOR } from '../record.ts';
import { encodeHead, fileName, type FileHead } from './log-format.ts';
import type { Recovered, Segment } from './recover.ts';

/** The size of each write when preallocating, and of the largest record buffer that is reused. */
const CHUNK_BYTES = 1024 * 1024;

export interface LogOptions {
  readonly directory: string;
  readonly files: LogFiles;
  readonly random: Random;
  /** The size of a full-sized log segment, in bytes. */
  readonly segmentBytes: number;
}

/**
 * The size of the first segment. Each later one doubles, up to `segmentBytes`, so a node with little data uses little
 * space.
 */
const FIRST_BYTES = 1024 * 1024;

/** A segment that is open for writing. */
interface Open extends Segment {
  readonly file: LogFile;
}

/**
 * Appends records, one at a time, to preallocated segments, so that a sync writes only data and no file system
 * metadata. The next segment is preallocated while the second half of the current one fills.
 */
export class Log {
  readonly #options: LogOptions;
  #active: Open;
  #offset: number;
  #sequence: number;
  #spare: Promise<Open> | null;
  #buffer: Buffer = Buffer.alloc(0);

  private constructor(
    options: LogOptions,
    active: Open,
    offset: number,
    sequence: number,
    spare: Promise<Open> | null,
  ) {
    this.#options = options;
    this.#active = active;
    this.#offset = offset;
    this.#sequence = sequence;
    this.#spare = spare;
  }

  /** Opens the log at the position where recovery ended. The repairs must already have been written. */
  static async open(options: LogOptions, { tail, spare, sequence }: Recovered): Promise<Log> {
    if (tail === null) return new Log(options, await prepareSegment(options, 1), SECTOR, 0, null);
    const next = spare === null ? null : await reopen(options, spare);
    return new Log(options, await reopen(options, tail.segment), tail.offset, sequence, next && Promise.resolve(next));
  }

  /** The sequence number of the last record. */
  get sequence(): number {
    return this.#sequence;
  }

  /** The current segment. */
  get segment(): Segment {
    return this.#active;
  }

  /** Whether the next record must go into the next segment. */
  get full(): boolean {
    return this.#offset >= this.#active.capacity;
  }

  /** The number of bytes by which the last record extends past the preallocated space. */
  get overhang(): number {
    return Math.max(0, this.#offset - this.#active.capacity);
  }

  /** Appends a record and resolves when it is durable. Calls must not overlap, and none may follow a failure. */
  async append(content: Uint8Array): Promise<void> {
    const { file, salt, capacity, number } = this.#active;
    const record = frame(content, { sequence: this.#sequence + 1, salt }, this.#buffer);
    if (record.length <= CHUNK_BYTES && record.buffer !== this.#buffer.buffer) this.#buffer = record;
    const end = this.#offset + record.length;
    if (this.#spare === null && end > capacity / 2) {
      this.#spare = prepareSegment(this.#options, number + 1);
      // A failure is handled when the segment is needed.
      this.#spare.catch(() => {});
    }
    // Fill a segment only once the next one exists. Recovery can then treat a full last segment as proof that a file is
    // missing.
    if (end >= capacity) await this.#ensureSpare();
    await file.write(record, this.#offset);
    if (record.buffer !== this.#buffer.buffer) freeBuffer(record);
    this.#sequence++;
    this.#offset = end;
  }

  /** Switches to the next segment. */
  async next(): Promise<void> {
    const full = this.#active;
    this.#active = await this.#ensureSpare();
    this.#offset = SECTOR;
    this.#spare = null;
    await full.file.close();
  }

  /** Resolves to the next segment once it is preallocated, or to null if it is not. */
  async spare(): Promise<Segment | null> {
    return this.#settledSpare();
  }

  async #settledSpare(): Promise<Open | null> {
    // A failed preallocation loses nothing. `#ensureSpare` tries again, and reports the error if it lasts.
    return (await this.#spare?.catch(() => null)) ?? null;
  }

  /** Starts to preallocate the next segment afresh. No other call may be in progress, but one may follow at once. */
  replaceSpare(): Promise<Segment> {
    const old = this.#settledSpare();
    const number = this.#active.number + 1;
    const replace = async (): Promise<Open> => {
      await (await old)?.file.close();
      await this.#options.files.makeFolder(this.#options.directory);
      return prepareSegment(this.#options, number);
    };
    return (this.#spare = replace());
  }

  async #ensureSpare(): Promise<Open> {
    // If preallocation failed earlier, try again: disk space may have been freed.
    const spare = await this.#settledSpare();
    return spare ?? (this.#spare = prepareSegment(this.#options, this.#active.number + 1));
  }

  async close(): Promise<void> {
    await this.#active.file.close();
    const spare = await this.#settledSpare();
    await spare?.file.close();
  }
}

/**
 * Creates a segment or checkpoint atomically. It writes the header, and `fill` writes the rest. Returns the file's
 * salt.
 */
export async function createFile(
  { directory, files, random }: Omit<LogOptions, 'segmentBytes'>,
  head: Omit<FileHead, 'salt'>,
  fill: (file: LogFile, salt: number) => Promise<void>,
): Promise<number> {
  const salt = Buffer.from(random.bytes(4)).readUInt32LE();
  await createAtomically(files, join(directory, fileName(head)), async (file) => {
    await file.write(encodeHead({ ...head, salt }), 0);
    await fill(file, salt);
  });
  return salt;
}

async function prepareSegment(options: LogOptions, number: number): Promise<Open> {
  const bytes = Math.min(options.segmentBytes, FIRST_BYTES * 2 ** (number - 1));
  const capacity = Math.ceil(bytes / SECTOR) * SECTOR;
  const salt = await createFile(options, { kind: 'log', number, prepared: capacity }, async (file) => {
    const zeros = new Uint8Array(Math.min(CHUNK_BYTES, capacity));
    for (let at = SECTOR; at < capacity; at += zeros.length)
      await file.write(zeros.subarray(0, Math.min(zeros.length, capacity - at)), at);
  });
  return reopen(options, { number, salt, capacity });
}

async function reopen({ directory, files }: LogOptions, { number, salt, capacity }: Segment): Promise<Open> {
  const file = await files.open(join(directory, fileName({ kind: 'log', number })), 'existing');
  return { number, salt, capacity, file };
}
