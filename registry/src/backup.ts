import { chmod, constants, copyFile, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { fallbackIf, isMissingFile, systemCodeOf } from '@hypersync/base/system-error';
import { create, type CreateOptions } from 'tar';
import { fsck, type FsckReport } from './fsck.ts';
import { treeFingerprint } from './tree/tree-files.ts';
import { listTree } from './tree/tree-listing.ts';

/** The result of {@link backup}. */
export interface BackupReport {
  readonly schemaVersion: 1;
  readonly kind: 'backup';
  readonly tree: string;
  readonly to: string;
  readonly form: 'directory' | 'tar';
  readonly files: number;
  readonly bytes: number;
  /** The fsck result: of the copy for a directory backup, and of the source tree for a tar backup. */
  readonly check: FsckReport;
}

interface BackupOptions {
  readonly clock: Clock;
  readonly wait?: (milliseconds: number) => Promise<unknown>;
  /** Whether other users may enter the new directory, as the server of a restored tree must. */
  readonly isServed?: boolean;
}

/** The publisher's files name customers. The modes ignore the umask, because another user may serve a copy. */
const modeOf = (path: string): number => (path.startsWith('.') ? 0o600 : 0o644);

const ATTEMPTS = 5;
const PAUSE_MS = 1000;
const READ_BYTES = 1024 * 1024;

/**
 * Creates a consistent backup of a tree in a new directory, or in a tar file if `to` ends in `.tar`. It includes the
 * publisher's state but not its lock or staging area. The backup gets its final name only after it is complete, fsynced
 * and checked. Only its owner can read it.
 * @throws HS-1005 if it cannot be created, HS-1809 if the tree fails fsck, or HS-1810 if the tree keeps changing.
 */
export async function backup(tree: string, to: string, options: BackupOptions): Promise<BackupReport> {
  const form = to.endsWith('.tar') ? 'tar' : 'directory';
  // This check stays outside the block below, whose cleanup may remove only what this call has written.
  await refuseExisting(to).catch((error: unknown) => {
    throw asBackupError(error, to);
  });
  const unfinished = `${to}.unfinished`;
  const wait = options.wait ?? delay;
  try {
    for (let attempt = 1; ; attempt++) {
      await rm(unfinished, { recursive: true, force: true });
      const before = await treeFingerprint(tree);
      const hasChanged = async (): Promise<boolean> => (await treeFingerprint(tree)) !== before;
      const copy = async () => ({
        ...(await (form === 'tar' ? writeTar : copyTree)(tree, unfinished)),
        check: await fsck(form === 'tar' ? tree : unfinished, options.clock),
      });
      const retryIfChanged = async (error: unknown): Promise<null> => {
        // A publication deletes the superseded successors of licenses, which the copy may have listed already.
        if (await hasChanged()) return null;
        throw error;
      };
      const copied = before === null ? null : await copy().catch(retryIfChanged);
      if (copied !== null && !(await hasChanged())) {
        refuseFaults(copied.check);
        if (options.isServed === true) await chmod(unfinished, 0o755);
        await rename(unfinished, to);
        return { schemaVersion: 1, kind: 'backup', tree, to, form, ...copied };
      }
      if (attempt === ATTEMPTS)
        throw new HyperSyncError(
          codes.treeChangedDuringBackup,
          `${tree} changed during each of ${ATTEMPTS} attempts to copy it.`,
        );
      await wait(PAUSE_MS);
    }
  } catch (error) {
    // A cleanup failure must not mask the original error.
    await rm(unfinished, { recursive: true, force: true }).catch(() => undefined);
    throw asBackupError(error, to);
  }
}

/** Throws if fsck found problems. Expired metadata is allowed, because it does not make the backup inconsistent. */
export function refuseFaults(check: FsckReport, action = 'backed up'): void {
  const blocking = check.faults.filter((fault) => fault.kind !== 'stale');
  const [first] = blocking;
  if (first === undefined) return;
  throw new HyperSyncError(
    codes.treeCheckFailed,
    `The tree was not ${action} because it has ${blocking.length} problem(s). The first is ${first.path}: ${first.message}.`,
    {
      details: { faults: blocking },
    },
  );
}

async function refuseExisting(to: string): Promise<void> {
  if ((await stat(to).catch(fallbackIf(isMissingFile, null))) !== null)
    throw new HyperSyncError(codes.noSpace, `${to} already exists.`, {
      hint: 'Pass a new directory or file to --to. A backup never overwrites anything.',
    });
}

function asBackupError(error: unknown, to: string): unknown {
  if (error instanceof HyperSyncError) return error;
  const code = systemCodeOf(error);
  return code === undefined
    ? error
    : new HyperSyncError(codes.noSpace, `${to}: ${code}.`, { cause: error, details: { code } });
}

/**
 * Lists the files to copy. The timestamp and registry.json come last, so that a truncated copy is never a valid tree.
 */
export async function filesOf(tree: string): Promise<(readonly [string, number])[]> {
  const listing = await listTree(tree);
  const kept = [...listing.files].filter(
    ([path]) => !path.startsWith('.publish/lock') && !path.startsWith('.publish/staging/'),
  );
  const last = (path: string): number => ['tuf/metadata/timestamp.json', 'registry.json'].indexOf(path);
  return kept.sort(([a], [b]) => last(a) - last(b));
}

/** Lists the directories that hold the files, each after its parent. */
function foldersOf(files: readonly (readonly [string, number])[]): readonly string[] {
  const folders = new Set<string>();
  for (const [path] of files)
    for (let folder = dirname(path); folder !== '.'; folder = dirname(folder)) folders.add(folder);
  return [...folders].sort();
}

async function copyTree(tree: string, to: string): Promise<{ files: number; bytes: number }> {
  let bytes = 0;
  const files = await filesOf(tree);
  const folders = ['', ...foldersOf(files)].map((folder) => join(to, folder));
  for (const folder of folders) {
    await mkdir(folder, { recursive: true });
    await chmod(folder, folder === folders[0] ? 0o700 : 0o755);
  }
  for (const [path, size] of files) {
    await copyFile(join(tree, path), join(to, path));
    await chmod(join(to, path), modeOf(path));
    await flush(join(to, path));
    bytes += size;
  }
  for (const folder of folders) await flush(folder);
  return { files: files.length, bytes };
}

/** Streams the tree into a tar file and fsyncs it. Times, owners and modes are fixed, so the output is reproducible. */
async function writeTar(tree: string, to: string): Promise<{ files: number; bytes: number }> {
  const files = await filesOf(tree);
  // tar refuses an empty list. The check that follows explains what such a tree lacks.
  if (files.length === 0) return { files: 0, bytes: 0 };
  const archive = await open(to, 'wx', 0o600);
  // Without entries of their own, the directories would get the umask of whoever unpacks them.
  const paths = [...foldersOf(files), ...files.map(([path]) => path)];
  const options = {
    strict: true,
    cwd: tree,
    portable: true,
    mtime: new Date(0),
    noDirRecurse: true,
    maxReadSize: READ_BYTES,
    filter: (path, stats) => {
      // A link count of 1 makes tar store hard-linked files in full instead of as link entries.
      const type = stats.mode! & constants.S_IFMT;
      Object.assign(stats, { mode: type | (type === constants.S_IFDIR ? 0o755 : modeOf(path)), nlink: 1 });
      return true;
    },
  } satisfies Partial<CreateOptions>;
  try {
    await pipeline(create(options, paths), archive.createWriteStream({ flush: true }));
  } catch (cause) {
    // tar reports EOF if a file's size changes while it is being read.
    const { code, path = tree } = cause as NodeJS.ErrnoException;
    if (code !== 'EOF') throw cause;
    throw new HyperSyncError(codes.treeChangedDuringBackup, `${path} changed while it was being copied.`, { cause });
  } finally {
    await archive.close();
  }
  return { files: files.length, bytes: files.reduce((sum, [, size]) => sum + size, 0) };
}
