import { join } from 'node:path';
import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import { nodeLockFiles, type LockFiles } from '@hypersync/base/lock-files';
import { planForProcess } from '@hypersync/base/memory-plan';
import type { DurableImage, Persist, Token } from '@hypersync/interface';
import type { Disk } from '../disk.ts';
import { repaired, type OnFinding } from '../finding.ts';
import type { LogFiles } from '../log-files.ts';
import { nodeLogFiles } from '../node-log-files.ts';
import { damageIn } from '../record-scanner.ts';
import { storageError } from '../storage-error.ts';
import { writeCheckpoint } from './checkpoint.ts';
import { Log, type LogOptions } from './log.ts';
import { Memtable } from './memtable.ts';
import { recover, type Recovered, type Recovery } from './recover.ts';
import { scanLog, scanSpare, type Image } from './scan-log.ts';
import { WriteGroupBuilder } from './write-group.ts';

export interface DiskOptions {
  /** A directory used only by this disk. It is created if necessary. */
  readonly directory: string;
  readonly files?: LogFiles;
  readonly locks?: LockFiles;
  readonly random?: Random;
  /** The size of a full-sized log segment, in bytes. The default is 16 MiB, or less if memory is short. */
  readonly segmentBytes?: number | undefined;
  /** Awaited before each write to the log, for data that must be durable first. If it rejects, the flush fails. */
  readonly beforeWrite?: () => Promise<void>;
  /** Called with the number of records before recovery changes a file. If it throws, the log is not opened. */
  readonly checkLength?: (records: number) => void;
  /** Called with the number of records in the log after each write, before that is acknowledged. */
  readonly afterWrite?: (records: number) => void;
  /** Called once with the result of recovery, before any write is acknowledged. */
  readonly onRecovery?: (report: Recovery) => void;
}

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
  const { segmentBytes = planForProcess().logSegmentBytes } = options;
  const log = { directory, files, random, segmentBytes };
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
  { onRecovery, beforeWrite, afterWrite, checkLength }: DiskOptions,
): Promise<Disk> {
  const { files, directory } = options;
  // An earlier process may have left directory entries that are only in the page cache.
  await files.syncFolder(directory);
  const memtable = new Memtable();
  const recovered = await recover(files, directory, memtable);
  checkLength?.(recovered.sequence);
  for (const { file, offset, bytes } of recovered.repairs) {
    const damaged = await files.open(file, 'existing');
    await damaged.write(bytes, offset);
    await damaged.close();
  }
  for (const name of recovered.obsoleteFiles) await files.remove(join(directory, name));
  onRecovery?.(recovered.report);
  return new LogDisk(
    { ...options, beforeWrite, afterWrite },
    await Log.open(options, recovered),
    recovered,
    memtable,
    release,
  );
}

type LogDiskOptions = LogOptions & { readonly [Name in 'beforeWrite' | 'afterWrite']: DiskOptions[Name] };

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
  #image: Image | null;
  #failure: HyperSyncError | null = null;
  #closing: Promise<void> | null = null;

  constructor(
    options: LogDiskOptions,
    log: Log,
    { logBytes, image }: Recovered,
    memtable: Memtable,
    release: () => void,
  ) {
    this.#options = options;
    this.#log = log;
    this.#memtable = memtable;
    this.#release = release;
    this.#logBytes = logBytes;
    this.#image = image;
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
      this.#builder.addAll(writes);
    } catch (thrown) {
      // Part of the batch is already buffered and must never reach the disk.
      this.#fail(thrown);
      throw thrown;
    }
    if (sync) this.#syncTokens.push(token);
  }

  flush(): Promise<readonly Token[]> {
    return this.#betweenFlushes(() => this.#flush());
  }

  image(): DurableImage {
    return this.#memtable.sorted();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** A damaged file is made obsolete by a checkpoint. That loses nothing, because the memtable has every live key. */
  async *scrub(onFinding: OnFinding): AsyncGenerator<number, void> {
    const { directory } = this.#options;
    const extent = { image: this.#image, segment: this.#log.segment.number, sequence: this.#log.sequence };
    const isCurrent = (): boolean => this.#isUsable && extent.image === this.#image;
    if (!isCurrent()) return;
    const damage = yield* damageIn(scanLog(directory, extent));
    // A checkpoint that was started in the meantime deletes the files that the scan has read.
    if (damage !== null) await this.#checkpointing;
    if (damage !== null && isCurrent()) return onFinding(await repaired(damage, this.#rewrite()));
    const spare = await this.#log.spare();
    const unused = spare === null ? null : yield* damageIn(scanSpare(directory, spare.number));
    if (unused !== null && this.#isUsable && spare!.number > this.#log.segment.number)
      onFinding(await repaired(unused, this.#replaceSpare()));
  }

  get #isUsable(): boolean {
    return this.#failure === null && this.#closing === null;
  }

  #requireUsable(): void {
    if (!this.#isUsable) throw this.#failure ?? this.#closedError();
  }

  #closedError(): HyperSyncError {
    return new HyperSyncError(codes.storageFailed, `The write-ahead log in ${this.#options.directory} is closed.`);
  }

  #betweenFlushes<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#flushing.then(task);
    // The caller gets the error through `done`. The queue only has to continue.
    this.#flushing = done.catch(() => {});
    return done;
  }

  async #replaceSpare(): Promise<void> {
    const { preparing } = await this.#betweenFlushes(async () => {
      this.#requireUsable();
      return { preparing: this.#log.replaceSpare() };
    });
    await preparing;
  }

  /**
   * Continues in a new segment and writes a checkpoint. The log cannot be recovered until the checkpoint is durable, so
   * this is only for a log that is already damaged. After a failure the disk stays in use, because the memtable is then
   * the only intact copy.
   */
  async #rewrite(): Promise<void> {
    await this.#replaceSpare();
    const { writing } = await this.#betweenFlushes(async () => {
      await this.#checkpointing;
      this.#requireUsable();
      await this.#log.next();
      const checkpoint = this.#writeCheckpoint();
      // The caller gets the error through `writing`.
      this.#checkpointing = checkpoint.catch(() => {}).then(() => void (this.#checkpointing = null));
      return { writing: checkpoint };
    });
    await writing;
  }

  async #close(): Promise<void> {
    await this.#flushing;
    await this.#checkpointing;
    this.#failure ??= this.#closedError();
    await this.#log.close();
    this.#release();
  }

  async #flush(): Promise<readonly Token[]> {
    if (this.#failure !== null) throw this.#failure;
    if (this.#syncTokens.length === 0) return [];
    try {
      if (this.#log.full) await this.#nextSegment();
      if (this.#failure !== null) throw this.#failure;
      const syncTokens = this.#syncTokens;
      const newest = this.#newest;
      const group = this.#builder.take();
      this.#syncTokens = [];
      await this.#options.beforeWrite?.();
      await this.#log.append(group.content);
      this.#memtable.apply(group);
      this.#options.afterWrite?.(this.#log.sequence);
      this.#durable = newest;
      return syncTokens;
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  /** Switches to the next segment, and starts a checkpoint in the background if the log has grown large enough. */
  async #nextSegment(): Promise<void> {
    this.#logBytes += this.#log.overhang;
    await this.#log.next();
    const enough = LOG_TO_CHECKPOINT_RATIO * Math.max(this.#options.segmentBytes, this.#memtable.bytes);
    if (this.#logBytes < enough || this.#checkpointing !== null) {
      this.#logBytes += this.#log.segment.capacity;
      return;
    }
    this.#checkpointing = this.#writeCheckpoint().then(
      () => void (this.#checkpointing = null),
      (thrown: unknown) => void this.#fail(thrown),
    );
  }

  /** Writes a checkpoint of everything before the current segment, which must be empty. */
  #writeCheckpoint(): Promise<void> {
    const { number, capacity } = this.#log.segment;
    this.#logBytes = capacity;
    return writeCheckpoint({
      ...this.#options,
      number,
      memtable: this.#memtable,
      after: this.#log.sequence,
      applied: () => this.#log.sequence,
      onDurable: (image) => void (this.#image = image),
    });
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
