import { randomUUID } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { MAX_STORED_REPORT_BYTES, REPORTS_MARKER } from '@hypersync/base/host-report';
import { deleteUnlessLocked, openStore, type StoreOptions } from '@hypersync/object-store';
import { readFileOf } from '../tree/tree-files.ts';

/** The files of reports, in a folder or an object store. Several servers may share them. */
export interface ReportStorage {
  /** Returns null if there is no such file. */
  read(name: string): Promise<Uint8Array | null>;
  /** Replaces a file atomically. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
  list(prefix: string): Promise<readonly string[]>;
}

/**
 * Opens the folder or bucket for reports, and writes a marker file that identifies it.
 * @param tree The folder that the server serves, if it serves one.
 * @throws HS-1814 if the location cannot be written, or HS-1002 if it is inside the tree.
 */
export async function openReportStorage(location: string | StoreOptions, tree: string | null): Promise<ReportStorage> {
  const isFolder = typeof location === 'string';
  if (isFolder && tree !== null) refuseInsideTree(location, tree);
  try {
    const storage = isFolder ? await folderStorage(location) : await bucketStorage(location);
    if ((await storage.read(REPORTS_MARKER)) === null)
      await storage.write(REPORTS_MARKER, toUtf8('{"schemaVersion":1,"kind":"reports"}\n'));
    return storage;
  } catch (cause) {
    if (isHyperSyncError(cause) && cause.code === codes.storeSettingsInvalid) throw cause;
    const message = `Cannot store reports in ${isFolder ? location : location.location}: ${(cause as Error).message}`;
    throw new HyperSyncError(codes.reportStorageFailed, message, { cause });
  }
}

/**
 * Refuses a folder inside the tree. Everyone who copies or serves the tree could read the reports, and fsck would
 * reject them as unknown files.
 */
function refuseInsideTree(folder: string, tree: string): void {
  if (!`${realPath(resolve(folder))}/`.startsWith(`${realPath(resolve(tree))}/`)) return;
  throw new HyperSyncError(codes.invalidUsage, `The folder for reports, ${folder}, is inside the tree.`, {
    hint: 'Pass a folder outside the tree to --reports.',
  });
}

function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

async function bucketStorage(options: StoreOptions): Promise<ReportStorage> {
  const store = await openStore({ attempts: 2, timeoutMs: 5000, ...options });
  return {
    read: async (name) => (await store.get(name, MAX_STORED_REPORT_BYTES))?.bytes ?? null,
    write: async (name, bytes) => {
      await store.put(name, bytes);
    },
    remove: async (name) => {
      await deleteUnlessLocked(store, name);
    },
    list: async (prefix) => (await store.list(prefix)).map(({ key }) => key),
  };
}

/** Stores reports in a flat folder. The files are world-readable, so the folder's mode alone decides who has access. */
async function folderStorage(folder: string): Promise<ReportStorage> {
  await mkdir(folder, { recursive: true, mode: 0o750 });
  return {
    read: (name) => readFileOf(folder, name, MAX_STORED_REPORT_BYTES),
    async write(name, bytes) {
      const temporary = join(folder, `.new-${randomUUID()}`);
      try {
        await using file = await open(temporary, 'wx');
        await file.chmod(0o644);
        await file.writeFile(bytes);
        await file.sync();
        await rename(temporary, join(folder, name));
      } finally {
        await rm(temporary, { force: true });
      }
      await flush(folder);
    },
    remove: (name) => rm(join(folder, name), { force: true }),
    list: async (prefix) => (await readdir(folder)).filter((name) => name.startsWith(prefix)),
  };
}
