/** @file A snapshot of etcd on disk, or the file `member/snap/db` of a stopped member, which has no checksum. */
import { createHash } from 'node:crypto';
import { readSync, type Stats } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { isSystemCallError } from '@hypersync/base/system-error';
import { withBlockCache } from './block-cache.ts';
import { FormatError, type BoltSource } from './bolt-reader.ts';
import { KeyScan, readOverview, type EtcdOverview } from './database.ts';
import { KeyLocations } from './key-locations.ts';
import { CHECKSUM_BYTES, decodeKey, type EtcdKey } from './records.ts';

/** Every page size is a multiple of this size. Like etcd, the reader takes a remainder for the checksum. */
const SECTOR_BYTES = 512;
const HASH_READ_BYTES = 1024 * 1024;
/** Pages are read synchronously, for this long at a time. */
const TURN_MS = 4;

const HINT = 'Take another one with etcdctl snapshot save. Stop etcd before you copy its file member/snap/db.';

/** What is known of a snapshot without reading its keys. */
export interface EtcdFileFacts extends EtcdOverview {
  /** The SHA-256 of the database, in hex. */
  readonly sha256: string;
  readonly hasChecksum: boolean;
  readonly modifiedAt: Date;
}

/**
 * An open snapshot of etcd. Its methods throw HS-2029 if the file is damaged or changes while it is read, and HS-1004
 * if it cannot be read.
 */
export class EtcdSnapshotFile implements AsyncDisposable {
  readonly facts: EtcdFileFacts;
  /** The number of overwritten values and of deletions. It is known once `keys` has ended. */
  history = 0;
  readonly #file: OpenFile;
  /** Null until `keys` has ended. */
  #locations: KeyLocations | null = null;

  private constructor(file: OpenFile, facts: EtcdFileFacts) {
    this.#file = file;
    this.facts = facts;
  }

  /** Opens a file, and checks everything except its keys. */
  static async open(path: string, signal: AbortSignal, shownPath = path): Promise<EtcdSnapshotFile> {
    let handle: FileHandle | undefined;
    try {
      handle = await open(path, 'r');
      const file = { path: shownPath, handle, signal, stats: await handle.stat() };
      return new EtcdSnapshotFile(file, await readFacts(file));
    } catch (thrown) {
      await handle?.close();
      throw explain(shownPath, thrown);
    }
  }

  /**
   * Yields the keys that exist at the last revision, newest first. They can be trusted only if the iteration ends
   * without an error.
   */
  async *keys(): AsyncGenerator<EtcdKey> {
    const locations = new KeyLocations();
    const scan = new KeyScan(locations);
    yield* this.#inTurns(scan.read(withBlockCache(sourceOf(this.#file))));
    this.history = scan.history;
    this.#locations = locations;
  }

  /**
   * Yields the same keys again in key order, which is the fastest order for the store to index. `keys` must have ended.
   */
  sortedKeys(): AsyncGenerator<EtcdKey> {
    if (this.#locations === null) throw new TypeError('the keys have not been read');
    const decode = (record: Buffer | null): EtcdKey => {
      if (record === null) throw changed();
      return decodeKey(record);
    };
    return this.#inTurns(this.#locations.read(sourceOf(this.#file)).map(decode));
  }

  async *#inTurns(entries: Iterable<EtcdKey | null>): AsyncGenerator<EtcdKey> {
    const { path, handle, signal, stats } = this.#file;
    try {
      let pauseAt = 0;
      for (const entry of entries) {
        if (entry !== null) yield entry;
        if (performance.now() < pauseAt) continue;
        await nextTurn();
        signal.throwIfAborted();
        pauseAt = performance.now() + TURN_MS;
      }
      if ((await handle.stat()).mtimeMs !== stats.mtimeMs) throw changed();
    } catch (thrown) {
      throw explain(path, thrown);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.handle.close();
  }
}

interface OpenFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly stats: Stats;
  readonly signal: AbortSignal;
}

const changed = (): FormatError => new FormatError('changed while it was being read');

async function readFacts(file: OpenFile): Promise<EtcdFileFacts> {
  const source = sourceOf(file);
  const overview = readOverview(source);
  const rest = file.stats.size - source.size;
  if (rest !== 0 && rest !== CHECKSUM_BYTES) throw new FormatError('is truncated, or has data after its end');
  const hash = createHash('sha256');
  for (let at = 0; at < source.size; at += HASH_READ_BYTES) {
    hash.update(source.read(at, Math.min(HASH_READ_BYTES, source.size - at)));
    await nextTurn();
    file.signal.throwIfAborted();
  }
  const digest = hash.digest();
  const hasChecksum = rest !== 0;
  if (hasChecksum && !digest.equals(source.read(source.size, rest)))
    throw new FormatError('does not match its checksum');
  return { ...overview, sha256: digest.toString('hex'), hasChecksum, modifiedAt: file.stats.mtime };
}

function sourceOf({ handle, stats }: OpenFile): BoltSource {
  return {
    size: stats.size - (stats.size % SECTOR_BYTES),
    read(position, length) {
      const bytes = Buffer.allocUnsafe(length);
      for (let done = 0; done < length;) {
        const count = readSync(handle.fd, bytes, done, length - done, position + done);
        if (count === 0) throw changed();
        done += count;
      }
      return bytes;
    },
  };
}

function explain(path: string, cause: unknown): unknown {
  if (cause instanceof FormatError)
    return new HyperSyncError(codes.snapshotCorrupt, `The etcd snapshot ${path} ${cause.message}.`, {
      hint: HINT,
      details: { source: path },
    });
  if (cause instanceof Error && isSystemCallError(cause))
    return new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${cause.message}.`, { cause });
  return cause;
}
