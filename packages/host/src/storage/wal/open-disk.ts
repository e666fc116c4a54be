import { join } from 'node:path';
import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { DurableImage, Persist, Token } from '@hypersync/interface';
import { nodeLockFiles, type LockFiles } from '@hypersync/store';
import type { Disk } from '../disk.ts';
import type { LogFiles } from '../log-files.ts';
import { nodeLogFiles } from '../node-log-files.ts';
import { storageError } from '../storage-error.ts';
import { writeImage } from './checkpoint.ts';
import { Log, type LogOptions } from './log.ts';
import { LiveImage } from './memtable.ts';
import { recover, type Recovery } from './recover.ts';
import { WriteGatherer } from './write-group.ts';

export interface DiskOptions {
  /** Its own; made where it is missing. */
  readonly directory: string;
  readonly files?: LogFiles;
  readonly locks?: LockFiles;
  readonly random?: Random;
  /** Of a large file of the log, bytes. */
  readonly segmentBytes?: number;
  /** What has to be durable before anything more is written. Where it throws, so does the flush. */
  readonly beforeWrite?: () => Promise<void>;
  /** Hears once what was found, before anything is promised. */
  readonly onRecovery?: (report: Recovery) => void;
}

const SEGMENT_BYTES = 16 * 1024 * 1024;
/** An image is written when the log has so many times the bytes of it, and of a large file. */
const LOG_PER_IMAGE = 4;

/**
 * A node's storage in a folder: a log of what was written, and now and then an image of what it has come to. Throws HS-2024
 * (damaged), HS-2025 (a newer form), HS-2026 (in use), HS-2027 (the medium fails).
 */
export async function openDisk(options: DiskOptions): Promise<Disk> {
  const { directory, files = nodeLogFiles, locks = nodeLockFiles, random = systemRandom } = options;
  const log = { directory, files, random, segmentBytes: options.segmentBytes ?? SEGMENT_BYTES };
  let release: (() => void) | null = null;
  try {
    await files.makeFolder(directory);
    release = locks.acquire(join(directory, 'lock'), 'exclusive');
    if (release === null) throw new HyperSyncError(codes.storageLocked, `Another process uses ${directory}.`);
    return await openLog(log, release, options);
  } catch (thrown) {
    release?.();
    throw storageError(thrown, `Opening ${directory}`);
  }
}

async function openLog(
  options: LogOptions,
  release: () => void,
  { onRecovery, beforeWrite }: DiskOptions,
): Promise<Disk> {
  const { files, directory } = options;
  // A name may so far be known to this machine's memory only.
  await files.syncFolder(directory);
  const image = new LiveImage();
  const recovered = await recover(files, directory, image);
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
    image,
    release,
  );
}

type LogDiskOptions = LogOptions & { readonly beforeWrite: DiskOptions['beforeWrite'] };

class LogDisk implements Disk {
  readonly #options: LogDiskOptions;
  readonly #log: Log;
  readonly #image: LiveImage;
  readonly #release: () => void;
  readonly #gatherer = new WriteGatherer();
  #asked: Token[] = [];
  #newest: Token = 0;
  #durable: Token = 0;
  /** The flush that runs, or the last one. */
  #flushing: Promise<unknown> = Promise.resolve();
  /** The image that is being written, or the last one. */
  #compacting: Promise<void> | null = null;
  /** Of all files of the log that no image covers. */
  #logBytes: number;
  #failure: HyperSyncError | null = null;
  #closing: Promise<void> | null = null;

  constructor(options: LogDiskOptions, log: Log, logBytes: number, image: LiveImage, release: () => void) {
    this.#options = options;
    this.#log = log;
    this.#image = image;
    this.#release = release;
    this.#logBytes = logBytes;
  }

  get newest(): Token {
    return this.#newest;
  }

  get durable(): Token {
    return this.#durable;
  }

  write({ token, writes, sync }: Persist): void {
    if (token <= this.#newest) throw new RangeError(`persist token ${token} after ${this.#newest}`);
    this.#newest = token;
    try {
      for (const write of writes) this.#gatherer.add(write);
    } catch (thrown) {
      // Half a batch was gathered, and must not get to the disk.
      this.#fail(thrown);
      throw thrown;
    }
    if (sync) this.#asked.push(token);
  }

  flush(): Promise<readonly Token[]> {
    const flush = this.#flushing.then(() => this.#flush());
    this.#flushing = flush.catch(() => {});
    return flush;
  }

  image(): DurableImage {
    return this.#image.sorted();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#flushing;
    await this.#compacting;
    this.#failure ??= new HyperSyncError(codes.storageFailed, `${this.#options.directory} was closed.`);
    await this.#log.close();
    this.#release();
  }

  async #flush(): Promise<readonly Token[]> {
    if (this.#failure !== null) throw this.#failure;
    if (this.#asked.length === 0) return [];
    try {
      if (this.#log.full) await this.#nextFile();
      if (this.#failure !== null) throw this.#failure;
      const { asked, newest } = { asked: this.#asked, newest: this.#newest };
      const group = this.#gatherer.take();
      this.#asked = [];
      await this.#options.beforeWrite?.();
      await this.#log.append(group.content);
      this.#image.apply(group);
      this.#durable = newest;
      return asked;
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  /** Where a file of the log ends, all files so far may be worth an image. It is written while the next batches go on. */
  async #nextFile(): Promise<void> {
    const after = this.#log.sequence;
    this.#logBytes += this.#log.overhang;
    await this.#log.next();
    const { number, capacity } = this.#log.segment;
    const enough = LOG_PER_IMAGE * Math.max(this.#options.segmentBytes, this.#image.bytes);
    if (this.#logBytes < enough || this.#compacting !== null) {
      this.#logBytes += capacity;
      return;
    }
    this.#logBytes = capacity;
    const task = { number, image: this.#image, after, applied: () => this.#log.sequence };
    this.#compacting = writeImage({ ...this.#options, ...task }).then(
      () => void (this.#compacting = null),
      (thrown: unknown) => void this.#fail(thrown),
    );
  }

  /** Nothing is promised any more: what a failed sync leaves on the disk is not known, and asking again would not tell. */
  #fail(thrown: unknown): HyperSyncError {
    this.#failure ??= storageError(thrown, `Writing to ${this.#options.directory}`);
    return this.#failure;
  }
}
