/**
 * @file Keeps the local tree and its bucket equal.
 *
 * The bucket is not trusted, because the catalog state in a tree is unsigned and decides what the next release signs. A
 * file is downloaded only if it belongs to this workspace's own interrupted commit, whose digests the workspace
 * recorded before the upload. Any other difference is refused.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, sha512Hex } from '@hypersync/base';
import {
  commitChange,
  deleteUnlessLocked,
  findGarbage,
  inParallel,
  openStore,
  readObject,
  readVersion,
} from '@hypersync/object-store';
import type { ObjectStore, TreeIndex, TreeVersion } from '@hypersync/object-store';
import { LEDGER_PATH } from '../licenses/records.ts';
import { isLogPath } from '../tree/change-log.ts';
import { isStatePath } from '../tree/state-files.ts';
import { isWholeDownload } from '../tree/superseded-files.ts';
import { commitFiles, forgetUpload, readUpload, recordUpload, type TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import type { BucketLocation } from './location.ts';

/** A bucket whose tree equals the working copy. It is valid while the tree's lock is held, for one commit. */
export interface Bucket {
  /** Whether the working copy had to be completed with an interrupted commit. */
  readonly recovered: boolean;
  /** Whether the bucket holds a file. The bucket lacks the files that have been pruned. */
  has(path: string): boolean;
  /**
   * Commits files, and the removal of others, to the bucket and then to the working copy.
   * @throws HS-1824 if another writer committed first.
   */
  commit(files: readonly TreeFile[], remove?: readonly string[]): Promise<void>;
  /** Deletes the objects that the tree no longer references. It warns if it cannot, because the commit stands. */
  deleteGarbage(): Promise<void>;
}

type Digests = ReadonlyMap<string, string>;
type OnStep = ((step: string) => void) | undefined;

/** The files that pruning may remove: installers, TUF targets, and numbered metadata other than roots. */
const PRUNABLE = /^(installers\/|tuf\/targets\/|tuf\/metadata\/\d+\.(?!root\.json$))/;

/**
 * The files of versions and releases are most of a tree. They are read only if one of the last commits has written
 * them, so that a publication does not read the whole history. Nothing is ever signed from the bucket's copy.
 */
const HISTORY = /^(packages\/.+\/-\/|tuf\/targets\/.+\/|\.publish\/versions\/@[^/]+\/[^/]+\/)/;
const COMPARED_COMMITS = 20;

/**
 * Opens a workspace's bucket and brings the working copy up to its head. The caller holds the tree's lock.
 * @throws HS-1824 if this workspace did not write that head.
 */
export async function openBucket(workspace: Workspace, recorded: BucketLocation, onStep: OnStep): Promise<Bucket> {
  const { tree } = workspace.paths;
  const { env = process.env } = workspace;
  const store = await openStore({
    location: recorded.location,
    endpoint: env['HYPERSYNC_STORE_ENDPOINT'] || recorded.endpoint,
    region: env['AWS_REGION'] || recorded.region,
    env,
  });
  const base = await readVersion(store);
  const recovered = await catchUp(tree, store, base, onStep);
  return {
    recovered,
    has: (path) => base.files.has(path),
    async commit(files, remove = []) {
      recordUpload(tree, files);
      const write = files.map(({ path, bytes }) => ({ path, read: () => bytes }));
      try {
        await commitChange(store, base, { write, remove, onStep });
      } catch (thrown) {
        if (!isConflict(thrown)) throw thrown;
        // The commit may have succeeded without a response, and been followed by another writer's.
        const now = (await readVersion(store)).files;
        const isWritten = files.every(({ path, bytes }) => now.get(path)?.sha512 === sha512Hex(bytes));
        if (!isWritten || remove.some((path) => now.has(path))) {
          forgetUpload(tree);
          throw new HyperSyncError(codes.storedTreeConflict, `${thrown.message} Nothing was published.`);
        }
      }
      commitFiles(tree, files, onStep, remove);
      forgetUpload(tree);
    },
    deleteGarbage: () => deleteGarbage(workspace, store),
  };
}

async function deleteGarbage(workspace: Workspace, store: ObjectStore): Promise<void> {
  let reason: string | undefined;
  try {
    await inParallel(await findGarbage(store), async ({ key }) => {
      if (!(await deleteUnlessLocked(store, key))) reason = 'They are locked.';
    });
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    reason = thrown.message;
  }
  if (reason === undefined) return;
  const detail = `${store.location} keeps objects that are no longer served, which may hold successors of revoked licenses. ${reason} Delete them later with hyper-registry prune.`;
  workspace.onProgress({ step: 'warning:', detail });
}

/** Lists the files of the working copy that belong in a bucket, which excludes locks, journals and staged files. */
export function workingFiles(tree: string): readonly { readonly path: string; read(): Uint8Array }[] {
  return readdirSync(tree, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(tree, join(entry.parentPath, entry.name)).replaceAll(sep, '/'))
    .filter((path) => isStatePath(path) || isLogPath(path) || path === LEDGER_PATH || !path.startsWith('.'))
    .map((path) => ({ path, read: () => readFileSync(join(tree, path)) }));
}

function isConflict(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && thrown.code === codes.storedTreeConflict;
}

/** Completes an interrupted commit that reached the bucket and returns true, or discards one that did not. */
async function catchUp(tree: string, store: ObjectStore, version: TreeVersion, onStep: OnStep): Promise<boolean> {
  const { files: stored, index } = version;
  const digestOf = (file: ReturnType<typeof workingFiles>[number]): string => {
    const { path } = file;
    const ref = stored.get(path);
    const isSettled = ref !== undefined && ref.sequence < index.sequence - COMPARED_COMMITS && HISTORY.test(path);
    return isSettled ? ref.sha512 : sha512Hex(file.read());
  };
  const local: Digests = new Map(workingFiles(tree).map((file) => [file.path, digestOf(file)]));
  const different = firstDifference(local, stored);
  if (different === undefined) {
    forgetUpload(tree);
    return false;
  }
  const upload = readUpload(tree);
  if (firstDifference(new Map([...local, ...upload]), stored) !== undefined) throw foreignHead(store, different);
  const files: TreeFile[] = [];
  for (const path of upload.keys()) {
    const ref = stored.get(path);
    if (ref !== undefined) files.push({ path, bytes: await readObject(store, ref, path) });
  }
  commitFiles(tree, files, onStep);
  forgetUpload(tree);
  return true;
}

function firstDifference(expected: Digests, stored: TreeIndex): string | undefined {
  // A clone lacks the single-file installers of a bucket, which Git ignores. Their digests are signed.
  const isIgnored = (path: string): boolean => isWholeDownload(path) && !expected.has(path);
  return (
    stored.keys().find((path) => stored.get(path)?.sha512 !== expected.get(path) && !isIgnored(path)) ??
    expected.keys().find((path) => !stored.has(path) && !PRUNABLE.test(path))
  );
}

function foreignHead({ location }: ObjectStore, path: string): HyperSyncError {
  const message = `This workspace did not write the tree in ${location}: ${path} differs. Nothing was published.`;
  return new HyperSyncError(codes.storedTreeConflict, message, {
    hint:
      'If another copy of the workspace has published or issued a license, pull its commit or continue in that copy. ' +
      'If that copy is gone, or this one was restored from a backup, run hyper-publish recover. ' +
      `Otherwise, overwrite the bucket with this working copy: hyper-publish tree move --to ${location} --replace`,
  });
}
