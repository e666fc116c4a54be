import { join } from 'node:path';
import type { Random } from '@hypersync/base';
import { createWhole } from '../durable-file.ts';
import type { LogFile, LogFiles } from '../log-files.ts';
import { frame, SECTOR } from '../record.ts';
import { encodeHead, fileName, type FileHead } from './log-format.ts';
import type { Recovered, Segment } from './recover.ts';

/** One write of zeros; and the largest record whose memory is kept for the next. */
const CHUNK_BYTES = 1024 * 1024;

export interface LogOptions {
  readonly directory: string;
  readonly files: LogFiles;
  readonly random: Random;
  /** Of a large file of the log, bytes. */
  readonly segmentBytes: number;
}

/** Of the first file. Each next one is twice as large, up to `segmentBytes`: a node with little to keep takes little. */
const FIRST_BYTES = 1024 * 1024;

/** A segment that is written to. */
interface Open extends Segment {
  readonly file: LogFile;
}

/**
 * Appends records, one at a time, into space that was prepared before: then the disk has to write only them, and not also
 * where they are. The next file is prepared while the second half of one is filled.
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

  /** Goes on where a recovery ended, whose repairs are done. */
  static async open(options: LogOptions, { tail, spare, sequence }: Recovered): Promise<Log> {
    if (tail === null) return new Log(options, await prepareSegment(options, 1), SECTOR, 0, null);
    const next = spare === null ? null : await reopen(options, spare);
    return new Log(options, await reopen(options, tail.segment), tail.offset, sequence, next && Promise.resolve(next));
  }

  /** Of the last record. */
  get sequence(): number {
    return this.#sequence;
  }

  /** The file that is written to. */
  get segment(): Segment {
    return this.#active;
  }

  /** Whether the next record belongs into the next file. */
  get full(): boolean {
    return this.#offset >= this.#active.capacity;
  }

  /** Bytes of the file's last record beyond what was prepared. */
  get overhang(): number {
    return Math.max(0, this.#offset - this.#active.capacity);
  }

  /** Resolves when the content is durable. To be called again only then; after a rejection never again. */
  async append(content: Uint8Array): Promise<void> {
    const { file, salt, capacity, number } = this.#active;
    const record = frame(content, { sequence: this.#sequence + 1, salt }, this.#buffer);
    if (record.length <= CHUNK_BYTES && record.buffer !== this.#buffer.buffer) this.#buffer = record;
    const end = this.#offset + record.length;
    if (this.#spare === null && end > capacity / 2) {
      this.#spare = prepareSegment(this.#options, number + 1);
      // Whoever needs it hears of it.
      this.#spare.catch(() => {});
    }
    // So a full file that none follows shows that one is lost.
    if (end >= capacity) await this.#following();
    await file.write(record, this.#offset);
    this.#sequence++;
    this.#offset = end;
  }

  /** Goes over to the next file. */
  async next(): Promise<void> {
    const full = this.#active;
    this.#active = await this.#following();
    this.#offset = SECTOR;
    this.#spare = null;
    await full.file.close();
  }

  async #following(): Promise<Open> {
    // Where it could not be prepared in time, there may be room by now.
    const spare = await this.#spare?.catch(() => null);
    return spare ?? (this.#spare = prepareSegment(this.#options, this.#active.number + 1));
  }

  async close(): Promise<void> {
    await this.#active.file.close();
    const spare = await this.#spare?.catch(() => null);
    await spare?.file.close();
  }
}

/** A file of the log with its first sector; `fill` writes the rest. Returns its salt. */
export async function createFile(
  { directory, files, random }: Omit<LogOptions, 'segmentBytes'>,
  head: Omit<FileHead, 'salt'>,
  fill: (file: LogFile, salt: number) => Promise<void>,
): Promise<number> {
  const salt = Buffer.from(random.bytes(4)).readUInt32LE();
  await createWhole(files, join(directory, fileName(head)), async (file) => {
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
