import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, systemClock, toUtf8 } from '@hypersync/base';
import { deleteUnlessLocked, type ObjectStore } from '@hypersync/object-store';
import { unlessMissing } from '../../files/system-errors.ts';
import { parsePath, pathOf, prefixOf, type Backup, type Series } from './backup.ts';
import type { Destination } from './destination.ts';
import { DOWNLOAD, requireRoom, writing } from './local-files.ts';

const PART = /^(.+)\.part-\d{6}$/;
const COMPLETE = '.complete';
/** A download that is this old belongs to a restore that was killed. */
const ABANDONED_MS = 24 * 60 * 60 * 1000;

export interface BucketOptions {
  /** A local folder for a backup on its way to or from the bucket. */
  readonly spool: string;
  readonly interrupted: AbortSignal;
}

/**
 * A bucket. A backup is a run of objects `<path>.part-NNNNNN`, which keeps the memory use flat and gives the snapshot
 * file when joined. It counts once the object `<path>.complete` exists, which is written last and deleted first.
 */
export class BucketDestination implements Destination {
  readonly location: string;
  readonly #store: ObjectStore;
  readonly #options: BucketOptions;

  constructor(store: ObjectStore, options: BucketOptions) {
    this.location = store.location;
    this.#store = store;
    this.#options = options;
  }

  async prepare(): Promise<void> {
    const key = `probe-${randomUUID()}`;
    await this.#store.list(key);
    await this.#putAndCompare(key, toUtf8('probe'));
    await deleteUnlessLocked(this.#store, key);
  }

  async list(series?: Series): Promise<readonly Backup[]> {
    const objects = await this.#store.list(series === undefined ? '' : prefixOf(series));
    const parts = Map.groupBy(objects, ({ key }) => PART.exec(key)?.[1]);
    const complete = objects.filter(({ key }) => key.endsWith(COMPLETE));
    return complete.flatMap(({ key }) => {
      const path = key.slice(0, -COMPLETE.length);
      const bytes = (parts.get(path) ?? []).reduce((sum, { size }) => sum + size, 0);
      return parsePath(path, bytes) ?? [];
    });
  }

  async begin(series: Series): Promise<string> {
    await this.#removeRemains(series);
    const file = join(this.#options.spool, 'outgoing.partial');
    await writing(file, () => rm(file, { force: true }));
    await writing(file, () => removeAbandonedDownloads(this.#options.spool));
    return file;
  }

  async store(file: string, backup: Backup): Promise<void> {
    const path = pathOf(backup);
    let parts = 0;
    for await (const bytes of createReadStream(file, { highWaterMark: LIMITS.backupPartBytes })) {
      parts++;
      await this.#putAndCompare(`${path}.part-${String(parts).padStart(6, '0')}`, bytes as Buffer);
    }
    await this.#putAndCompare(path + COMPLETE, toUtf8(`${JSON.stringify({ parts, bytes: backup.bytes })}\n`));
  }

  /** A missing or changed part makes the file fail its own checksum. */
  async withFile<T>(backup: Backup, use: (file: string) => Promise<T>): Promise<T> {
    const { spool, interrupted } = this.#options;
    const folder = await writing(spool, () => mkdtemp(join(spool, DOWNLOAD)));
    try {
      const file = join(folder, 'backup.snapshot');
      await writing(file, () => appendFile(file, '', { mode: 0o600 }));
      for (const key of await this.#partsOf(backup)) {
        interrupted.throwIfAborted();
        // Another command may stage a backup meanwhile.
        await requireRoom(spool, backup.bytes - (await stat(file)).size);
        const part = await this.#store.get(key, LIMITS.backupPartBytes);
        await writing(file, () => appendFile(file, part?.bytes ?? ''));
      }
      return await use(file);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** A full local disk does not count, because deleting from the bucket would not help it. */
  isFull({ details }: HyperSyncError): boolean {
    return details['isFull'] === true;
  }

  async room(): Promise<number> {
    return Infinity;
  }

  async keepsRemoved(backup: Backup): Promise<boolean> {
    return (await this.#store.get(pathOf(backup) + COMPLETE, LIMITS.backupPartBytes))?.isVersioned === true;
  }

  /** A part that is locked for longer than its backup is removed by a later `begin`. */
  async remove(backup: Backup): Promise<void> {
    await this.#store.delete(pathOf(backup) + COMPLETE);
    for (const key of await this.#partsOf(backup)) await deleteUnlessLocked(this.#store, key);
  }

  /** Removes the parts of incomplete backups. They only take room, so a denial must not prevent the next backup. */
  async #removeRemains(series: Series): Promise<void> {
    const keys = new Set((await this.#store.list(prefixOf(series))).map(({ key }) => key));
    try {
      for (const key of keys) {
        const path = PART.exec(key)?.[1] ?? '';
        if (parsePath(path, 0) !== null && !keys.has(path + COMPLETE)) await deleteUnlessLocked(this.#store, key);
      }
    } catch (thrown) {
      // The deletion of the next expired backup reports the same denial.
      if (!isHyperSyncError(thrown) || thrown.code !== codes.storeRefused) throw thrown;
    }
  }

  async #partsOf(backup: Backup): Promise<readonly string[]> {
    const objects = await this.#store.list(`${pathOf(backup)}.part-`);
    return objects.map(({ key }) => key).toSorted();
  }

  async #putAndCompare(key: string, bytes: Uint8Array): Promise<void> {
    this.#options.interrupted.throwIfAborted();
    await this.#store.put(key, bytes);
    const stored = await this.#store.get(key, LIMITS.backupPartBytes);
    if (stored === null || Buffer.compare(stored.bytes, bytes) !== 0)
      throw new HyperSyncError(codes.backupNotStored, `${this.location} did not return ${key} as it was written.`);
  }
}

async function removeAbandonedDownloads(spool: string): Promise<void> {
  for (const name of (await readdir(spool)).filter((one) => one.startsWith(DOWNLOAD))) {
    // A restore that ends meanwhile removes its own.
    const found = await unlessMissing(join(spool, name), (path) => stat(path));
    if (found !== null && systemClock.now() - found.mtimeMs > ABANDONED_MS)
      await rm(join(spool, name), { recursive: true, force: true });
  }
}
