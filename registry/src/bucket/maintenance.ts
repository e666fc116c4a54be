/** @file Checks and backs up a tree in an object store, and restores any tree, by way of a temporary directory. */
import { existsSync } from 'node:fs';
import { mkdtempDisposable, readFile, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { isDamage, readVersion, storeTree, type ObjectStore } from '@hypersync/object-store';
import { extract } from 'tar';
import { backup, filesOf, refuseFaults, type BackupReport } from '../backup.ts';
import { fsck, type Fault, type FsckReport } from '../fsck.ts';
import { LocalCopy } from './local-copy.ts';

/** The result of {@link restoreBucket} and {@link restoreFolder}. */
export interface RestoreReport {
  readonly schemaVersion: 1;
  readonly kind: 'tree-restore';
  readonly from: string;
  readonly tree: string;
  readonly files: number;
  readonly bytes: number;
}

const temporaryDirectory = () => mkdtempDisposable(join(tmpdir(), 'hyper-registry-'));

/** Downloads the current version, and checks it like a folder. A missing or changed object is a fault. */
export async function fsckBucket(store: ObjectStore, clock: Clock): Promise<FsckReport> {
  await using folder = await temporaryDirectory();
  const damage: Fault[] = [];
  await new LocalCopy(store, folder.path).update((await readVersion(store)).files, (path, error) => {
    if (!isDamage(error)) throw error;
    damage.push({ kind: 'changed', path, message: error.message });
  });
  const report = await fsck(folder.path, clock);
  const others = report.faults.filter(({ path }) => !damage.some((fault) => fault.path === path));
  const faults = [
    ...damage,
    ...others.map((one) => ({ ...one, message: one.message.replaceAll(folder.path, store.location) })),
  ];
  return { ...report, tree: store.location, ok: faults.length === 0, faults };
}

/** Backs up the current version. It is immutable, so a concurrent publication does not affect the copy. */
export async function backUpBucket(store: ObjectStore, to: string, clock: Clock): Promise<BackupReport> {
  await using folder = await temporaryDirectory();
  await new LocalCopy(store, folder.path).update((await readVersion(store)).files);
  const report = await backup(folder.path, to, { clock });
  return { ...report, tree: store.location, check: { ...report.check, tree: store.location } };
}

/**
 * Uploads a backup, which is a directory or a tar file, and makes it the current version in one step.
 *
 * @throws HS-1809 if the backup fails fsck, or HS-1826 if the bucket holds another tree and `replace` is false.
 */
export async function restoreBucket(
  store: ObjectStore,
  from: string,
  { replace, clock }: { readonly replace: boolean; readonly clock: Clock },
): Promise<RestoreReport> {
  await using unpacked = await temporaryDirectory();
  const directory = await directoryOf(from, unpacked.path);
  refuseFaults(await fsck(directory, clock), 'restored');
  const files = await filesOf(directory);
  const sources = files.map(([path]) => ({ path, read: () => readFile(join(directory, path)) }));
  await storeTree(store, sources, { replace });
  const bytes = files.reduce((sum, [, size]) => sum + size, 0);
  return { schemaVersion: 1, kind: 'tree-restore', from, tree: store.location, files: files.length, bytes };
}

/**
 * Copies a backup to a new directory whose served files every user can read.
 *
 * @throws HS-1809 if the backup fails fsck, or HS-1002 if the directory exists.
 */
export async function restoreFolder(tree: string, from: string, clock: Clock): Promise<RestoreReport> {
  if (existsSync(tree) || tree.endsWith('.tar')) {
    throw new HyperSyncError(codes.invalidUsage, `--tree must name a new directory, which ${tree} is not.`, {
      hint: 'Move the damaged tree away, or restore to another path. A folder is never overwritten.',
    });
  }
  await using unpacked = await temporaryDirectory();
  const directory = await directoryOf(from, unpacked.path);
  refuseFaults(await fsck(directory, clock), 'restored');
  const { files, bytes } = await backup(directory, resolve(tree), { clock, isServed: true });
  return { schemaVersion: 1, kind: 'tree-restore', from, tree, files, bytes };
}

async function directoryOf(backupPath: string, scratch: string): Promise<string> {
  try {
    if ((await stat(backupPath)).isDirectory()) return backupPath;
    const filter = (_path: string, entry: object): boolean => 'type' in entry && entry.type === 'File';
    await extract({ file: backupPath, cwd: scratch, strict: true, preserveOwner: false, filter });
    return scratch;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw new HyperSyncError(codes.fileUnreadable, `Cannot read the backup ${backupPath}: ${code}.`, { cause });
  }
}
