/**
 * @file An external merge sort by revision. The store lists keys by name, but etcd's database orders them by revision.
 */
import { randomUUID } from 'node:crypto';
import { open, readdir, rm, statfs, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { cannotWrite, codes, formatSize, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';

const KIB = 1024;
const MIB = 1024 * KIB;
const PREFIX = 'etcd-snapshot-spool-';
/** A record starts with the CRC-32 of the rest as u32, its revision as u48 and the length of its bytes as u32. */
const HEADER_BYTES = 14;
/** What a record in memory takes beyond its bytes. It also keeps a run of small records quick to sort. */
const RECORD_OVERHEAD = 128;
/** The bounds on the read buffer of each run. */
const READ_BYTES = { least: 4 * KIB, most: 256 * KIB };
/** The spool leaves this much of the disk to the node's log. */
const RESERVE_BYTES = 128 * MIB;

const onSweepFailed = bestEffortErrorHandler('Removing the spool of an earlier etcd snapshot');

export interface SpoolRecord {
  readonly revision: number;
  readonly bytes: Uint8Array;
}

/** A part of the file whose records are sorted. */
interface Run {
  readonly start: number;
  readonly end: number;
}

/**
 * Sorts records through a temporary file. The file is unlinked before it holds data, so the system frees it even if the
 * process is killed.
 */
export class Spool implements AsyncDisposable {
  readonly #directory: string;
  readonly #handle: FileHandle;
  readonly #runBytes: number;
  readonly #runs: Run[] = [];
  #unsorted: SpoolRecord[] = [];
  #unsortedBytes = 0;

  private constructor(directory: string, handle: FileHandle, runBytes: number) {
    this.#directory = directory;
    this.#handle = handle;
    this.#runBytes = runBytes;
  }

  /**
   * Creates an empty spool.
   * @param expectedBytes The approximate size of all records.
   * @param runBytes How much is sorted in memory.
   * @throws If the directory cannot be written or lacks the space. So do `add` and `flush`.
   */
  static async create(directory: string, expectedBytes: number, runBytes = 8 * MIB): Promise<Spool> {
    await requireSpace(directory, expectedBytes);
    const path = join(directory, PREFIX + randomUUID());
    const handle = await writing(directory, () => open(path, 'wx+', 0o600));
    try {
      await writing(directory, () => rm(path, { force: true }));
    } catch (thrown) {
      await handle.close();
      throw thrown;
    }
    await removeAbandonedSpools(directory).catch(onSweepFailed);
    return new Spool(directory, handle, runBytes);
  }

  async add(records: Iterable<SpoolRecord>): Promise<void> {
    for (const record of records) {
      this.#unsorted.push(record);
      this.#unsortedBytes += record.bytes.length + RECORD_OVERHEAD;
      if (this.#unsortedBytes >= this.#runBytes) await this.flush();
    }
  }

  /** Writes the records that are still in memory as one run. */
  async flush(): Promise<void> {
    if (this.#unsorted.length === 0) return;
    const run = encodeRun(this.#unsorted.sort((a, b) => a.revision - b.revision));
    this.#unsorted = [];
    this.#unsortedBytes = 0;
    await requireSpace(this.#directory, run.length);
    await writing(this.#directory, () => this.#handle.writeFile(run));
    const start = this.#runs.at(-1)?.end ?? 0;
    this.#runs.push({ start, end: start + run.length });
  }

  /** Yields the flushed records by revision. The records of one revision stay in the order in which they were added. */
  async *sorted(signal: AbortSignal): AsyncGenerator<SpoolRecord> {
    const { least, most } = READ_BYTES;
    const bufferBytes = Math.min(most, Math.max(least, Math.floor(this.#runBytes / this.#runs.length)));
    /** The readers that have records left, sorted so that the last reader has the next record. */
    const queue: RunReader[] = [];
    for (const run of this.#runs) {
      const reader = new RunReader(this.#handle, run, bufferBytes);
      if (await reader.advance()) enqueue(queue, reader);
    }
    for (let reader = queue.pop(); reader !== undefined; reader = queue.pop()) {
      signal.throwIfAborted();
      yield await reader.take();
      if (await reader.advance()) enqueue(queue, reader);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#handle.close();
  }
}

/** Reads a run. It looks ahead only at a header, because a record can be large. */
class RunReader {
  readonly run: Run;
  /** The revision of the next record. */
  revision = 0;
  readonly #handle: FileHandle;
  readonly #bufferBytes: number;
  /** Where the next record starts, and what has been read from there on. */
  #position: number;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(handle: FileHandle, run: Run, bufferBytes: number) {
    this.run = run;
    this.#handle = handle;
    this.#bufferBytes = bufferBytes;
    this.#position = run.start;
  }

  /** Returns whether there is a next record. */
  async advance(): Promise<boolean> {
    if (this.#position === this.run.end) return false;
    if (this.#buffered.length < HEADER_BYTES) await this.#fill(HEADER_BYTES);
    this.revision = this.#buffered.readUIntLE(4, 6);
    return true;
  }

  async take(): Promise<SpoolRecord> {
    const length = HEADER_BYTES + this.#buffered.readUInt32LE(10);
    if (this.#buffered.length < length) await this.#fill(length);
    const record = this.#buffered.subarray(0, length);
    if (record.readUInt32LE(0) !== crc32(record.subarray(4)) || record.readUIntLE(4, 6) !== this.revision)
      throw misread();
    // An empty view would keep a large record in memory.
    this.#buffered = length === this.#buffered.length ? Buffer.alloc(0) : this.#buffered.subarray(length);
    this.#position += length;
    return { revision: this.revision, bytes: record.subarray(HEADER_BYTES) };
  }

  async #fill(needed: number): Promise<void> {
    const left = this.run.end - this.#position;
    if (needed > left) throw misread();
    const buffer = Buffer.allocUnsafe(Math.min(left, Math.max(needed, this.#bufferBytes)));
    const { bytesRead } = await this.#handle.read(buffer, 0, buffer.length, this.#position);
    if (bytesRead < buffer.length) throw misread();
    this.#buffered = buffer;
  }
}

function enqueue(queue: RunReader[], reader: RunReader): void {
  let low = 0;
  for (let high = queue.length; low < high;) {
    const middle = (low + high) >>> 1;
    const other = queue[middle] ?? reader;
    if ((other.revision - reader.revision || other.run.start - reader.run.start) > 0) low = middle + 1;
    else high = middle;
  }
  queue.splice(low, 0, reader);
}

function encodeRun(records: readonly SpoolRecord[]): Buffer {
  const run = Buffer.allocUnsafe(records.reduce((sum, { bytes }) => sum + HEADER_BYTES + bytes.length, 0));
  let at = 0;
  for (const { revision, bytes } of records) {
    const end = at + HEADER_BYTES + bytes.length;
    run.writeUIntLE(revision, at + 4, 6);
    run.writeUInt32LE(bytes.length, at + 10);
    run.set(bytes, at + HEADER_BYTES);
    run.writeUInt32LE(crc32(run.subarray(at + 4, end)), at);
    at = end;
  }
  return run;
}

/** Removes the empty files of processes that were killed between creating and unlinking their spool. */
async function removeAbandonedSpools(directory: string): Promise<void> {
  for (const name of await readdir(directory))
    if (name.startsWith(PREFIX)) await rm(join(directory, name), { force: true });
}

async function requireSpace(directory: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await writing(directory, () => statfs(directory));
  const needed = bytes + RESERVE_BYTES;
  if (bavail * bsize >= needed) return;
  throw new HyperSyncError(
    codes.noSpace,
    `The snapshot needs ${formatSize(needed)} of free space in ${directory}, which has ${formatSize(bavail * bsize)}. ` +
      'Free some, ask another member, or use hypersync snapshot save, which needs none.',
  );
}

function writing<T>(directory: string, operation: () => Promise<T>): Promise<T> {
  return operation().catch((cause: unknown) => {
    throw cannotWrite(`the temporary file of the snapshot in ${directory}`, cause);
  });
}

function misread(): HyperSyncError {
  return new HyperSyncError(
    codes.diskError,
    'The disk returned wrong data for the temporary file of the snapshot. Ask another member.',
  );
}
