import { join } from 'node:path';
import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { DurableImage, Persist, Token } from '@hypersync/interface';
import { nodeLockFiles, type LockFiles } from '@hypersync/store';
import type { Disk } from '../disk.ts';
import type { LogFiles } from '../log-files.ts';
import { nodeLogFiles } from '../node-log-files.ts';
import { storageError } from '../storage-error.ts';
import { writeCheckpoint } from './checkpoint.ts';
import { Log, type LogOptions } from './log.ts';
import { Memtable } from './memtable.ts';
import { recover, type Recovery } from './recover.ts';
import { WriteGroupBuilder } from './write-group.ts';

export interface DiskOptions {
  /** A directory used only by this disk. It is created if necessary. */
  readonly directory: string;
  readonly files?: LogFiles;
  readonly locks?: LockFiles;
  readonly random?: Random;
  /** The size of a full-sized log segment, in bytes. The default is 16 MiB. */
  readonly segmentBytes?: number;
  /** Awaited before each write to the log, for data that must be durable first. If it rejects, the flush fails. */
  readonly beforeWrite?: () => Promise<void>;
  /** Called once with the result of recovery, before any write is acknowledged. */
  readonly onRecovery?: (report: Recovery) => void;
}

const SEGMENT_BYTES = 16 * 1024 * 1024;
/** A checkpoint is written when the log is this many times larger than both the live data and a full-sized segment. */
const LOG_TO_CHECKPOINT_RATIO = 4;

/**
 * Opens durable storage in a directory, consisting of a write-ahead log and periodic checkpoints. The format is
 * described in log-format.ts.
 *
 * @throws HS-2024 if the data is corrupt.
 * @throws HS-2025 if it has a newer format.
 * @throws HS-2026 if the directory is in use.
 * @throws HS-2027 on an I/O error.
 */
export async function openDisk(options: DiskOptions): Promise<Disk> {
  const { directory, files = nodeLogFiles, locks = nodeLockFiles, random = systemRandom } = options;
  const log = { directory, files, random, segmentBytes: options.segmentBytes ?? SEGMENT_BYTES };
  let release: (() => void) | null = null;
  try {
    await files.makeFolder(directory);
    release = locks.acquire(join(directory, 'lock'), 'exclusive');
    if (release === null)
      throw new HyperSyncError(
        codes.storageLocked,
        `The write-ahead log in ${directory} is in use by another process.`,
      );
    return await openLog(log, release, options);
  } catch (thrown) {
    release?.();
    throw storageError(thrown, `Cannot open ${directory}`);
  }
}

async function openLog(
  options: LogOptions,
  release: () => void,
  { onRecovery, beforeWrite }: DiskOptions,
): Promise<Disk> {
  const { files, directory } = options;
  // An earlier process may have left directory entries that are only in the page cache.
  await files.syncFolder(directory);
  const memtable = new Memtable();
  const recovered = await recover(files, directory, memtable);
  for (const { file, offset, bytes } of recovered.repairs) {
    const damaged = await files.open(file, 'existing');
    await damaged.write(bytes, offset);
    await damaged.close();
  }
  for (const name of recovered.leftovers) await files.remove(join(directory, name));
  onRecovery?.(recovered.report);
  return new LogDisk(
    { ...options, beforeWrite },
    await Log.open(options, recovered),
    recovered.logBytes,
    memtable,
    release,
  );
}

type LogDiskOptions = LogOptions & { readonly beforeWrite: DiskOptions['beforeWrite'] };

class LogDisk implements Disk {
  readonly #options: LogDiskOptions;
  readonly #log: Log;
  readonly #memtable: Memtable;
  readonly #release: () => void;
  readonly #builder = new WriteGroupBuilder();
  #syncTokens: Token[] = [];
  #newest: Token = 0;
  #durable: Token = 0;
  /** The flush in progress, or the last one. */
  #flushing: Promise<unknown> = Promise.resolve();
  /** The checkpoint being written, if any. */
  #checkpointing: Promise<void> | null = null;
  /** The total size of the segments that no checkpoint covers. */
  #logBytes: number;
  #failure: HyperSyncError | null = null;
  #closing: Promise<void> | null = null;

  constructor(options: LogDiskOptions, log: Log, logBytes: number, memtable: Memtable, release: () => void) {
    this.#options = options;
    this.#log = log;
    this.#memtable = memtable;
    this.#release = release;
    this.#logBytes = logBytes;
  }

  get newest(): Token {
    return this.#newest;
  }

  get durable(): Token {
    return this.#durable;
  }

  get records(): number {
    return this.#log.sequence;
  }

  write({ token, writes, sync }: Persist): void {
    if (token <= this.#newest)
      throw new RangeError(`Persist token ${token} is not greater than the previous token ${this.#newest}.`);
    this.#newest = token;
    try {
      for (const write of writes) this.#builder.add(write);
    } catch (thrown) {
      // Part of the batch is already buffered and must never reach the disk.
      this.#fail(thrown);
      throw thrown;
    }
    if (sync) this.#syncTokens.push(token);
  }

  flush(): Promise<readonly Token[]> {
    const flush = this.#flushing.then(() => this.#flush());
    this.#flushing = flush.catch(() => {});
    return flush;
  }

  image(): DurableImage {
    return this.#memtable.sorted();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#flushing;
    await this.#checkpointing;
    this.#failure ??= new HyperSyncError(
      codes.storageFailed,
      `The write-ahead log in ${this.#options.directory} is closed.`,
    );
    await this.#log.close();
    this.#release();
  }

  async #flush(): Promise<readonly Token[]> {
    if (this.#failure !== null) throw this.#failure;
    if (this.#syncTokens.length === 0) return [];
    try {
      if (this.#log.full) await this.#nextSegment();
      if (this.#failure !== null) throw this.#failure;
      const { syncTokens, newest } = { syncTokens: this.#syncTokens, newest: this.#newest };
      const group = this.#builder.take();
      this.#syncTokens = [];
      await this.#options.beforeWrite?.();
      await this.#log.append(group.content);
      this.#memtable.apply(group);
      this.#durable = newest;
      return syncTokens;
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  /** Switches to the next segment, and starts a checkpoint in the background if the log has grown large enough. */
  async #nextSegment(): Promise<void> {
    const after = this.#log.sequence;
    this.#logBytes += this.#log.overhang;
    await this.#log.next();
    const { number, capacity } = this.#log.segment;
    const enough = LOG_TO_CHECKPOINT_RATIO * Math.max(this.#options.segmentBytes, this.#memtable.bytes);
    if (this.#logBytes < enough || this.#checkpointing !== null) {
      this.#logBytes += capacity;
      return;
    }
    this.#logBytes = capacity;
    const task = { number, memtable: this.#memtable, after, applied: () => this.#log.sequence };
    this.#checkpointing = writeCheckpoint({ ...this.#options, ...task }).then(
      () => void (this.#checkpointing = null),
      (thrown: unknown) => void this.#fail(thrown),
    );
  }

  /**
   * Fails the disk permanently. After a failed fsync the state on disk is unknown, and a retry that succeeds would
   * prove nothing.
   */
  #fail(thrown: unknown): HyperSyncError {
    this.#failure ??= storageError(thrown, `Cannot write to ${this.#options.directory}`);
    return this.#failure;
  }
}
