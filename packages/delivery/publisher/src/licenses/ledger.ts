/** @file Changes the license ledger, under the tree's lock and only in an up-to-date workspace. */
import { join } from 'node:path';
import { bytesEqual, codes, isHyperSyncError, LIMITS } from '@hypersync/base';
import { readBucketLocation } from '../bucket/location.ts';
import type { Bucket } from '../bucket/working-copy.ts';
import { isTracked } from '../clone/git.ts';
import { checkTreeIntact } from '../clone/intact-tree.ts';
import { checkNotBehindRegistry } from '../clone/served-tree.ts';
import { readBounded } from '../durable-files.ts';
import { adoptKeys, readKeys } from '../keyring.ts';
import { checkKeysMatchTree } from '../recovery/continuity.ts';
import { readState } from '../tree/catalog-state.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { commitFiles, recoverTree } from '../tree/tree-transaction.ts';
import { readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { ledgerFile, readRecords, requireRecords, unsharedRecords, type LicenseRecord } from './records.ts';

/** Adds a record to the license ledger. It can be called once. */
export type AddRecord = (record: LicenseRecord) => Promise<void>;

/**
 * Locks the tree, checks that the workspace is current, and runs a function that may issue a license.
 * @throws HS-1745, HS-1750 or HS-1824 if the keys, the records or the tree are not current.
 */
export function withLedger<T>(workspace: Workspace, use: (add: AddRecord) => Promise<T>): Promise<T> {
  return withTree(workspace, async () => {
    const add = await openForIssuing(workspace);
    requireRecords(workspace);
    const state = readState(workspace.paths.tree, workspace.vendor);
    const heads = readHeads(workspace.paths.tree);
    adoptKeys(workspace, state.keys);
    checkKeysMatchTree(workspace, readKeys(workspace), { heads, state, now: workspace.clock.now() });
    await checkNotBehindRegistry(workspace, heads);
    return use(add);
  });
}

/**
 * Adds the records in `licenses/` to the license ledger, and returns the serial numbers of those that it lacked.
 * @throws HS-1750 if there are no records at all, unless `noneIssued` confirms that.
 */
export function syncLedger(workspace: Workspace, { noneIssued = false } = {}): Promise<readonly string[]> {
  return withTree(workspace, async () => {
    const bucket = await bucketOf(workspace);
    if (!noneIssued) requireRecords(workspace);
    const added = unsharedRecords(workspace).map(({ terms }) => terms.serial);
    await commit(workspace, bucket, readRecords(workspace));
    return added;
  });
}

async function withTree<T>(workspace: Workspace, use: () => Promise<T>): Promise<T> {
  const unlock = await lockTree(workspace.paths.tree);
  try {
    recoverTree(workspace.paths.tree);
    checkTreeIntact(workspace);
    return await use();
  } finally {
    unlock();
  }
}

/**
 * Returns the function that records a new license. A workspace outside Git may issue while its bucket is unreachable,
 * because such a workspace keeps the record in `licenses/`.
 */
async function openForIssuing(workspace: Workspace): Promise<AddRecord> {
  try {
    const bucket = await bucketOf(workspace);
    return (record) => commit(workspace, bucket, [...readRecords(workspace), record]);
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code === codes.storedTreeConflict || isTracked(workspace)) throw thrown;
    const detail = `the license is recorded only in licenses/ until you run hyper-publish license sync. ${thrown.message}`;
    return async () => workspace.onProgress({ step: 'note', detail });
  }
}

async function bucketOf(workspace: Workspace): Promise<Bucket | null> {
  const location = readBucketLocation(workspace.directory);
  return location && (await import('../bucket/working-copy.ts')).openBucket(workspace, location, undefined);
}

async function commit({ paths }: Workspace, bucket: Bucket | null, records: readonly LicenseRecord[]): Promise<void> {
  const file = ledgerFile(records);
  const present = readBounded(join(paths.tree, file.path), LIMITS.licenseLedgerBytes);
  if (present !== null && bytesEqual(present, file.bytes)) return;
  if (bucket === null) commitFiles(paths.tree, [file]);
  else await bucket.commit([file]);
}
