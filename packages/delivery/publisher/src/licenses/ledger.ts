/** @file Changes the license ledger, under the tree's lock and only in an up-to-date workspace. */
import { join } from 'node:path';
import { codes, isHyperSyncError, LIMITS, type HyperSyncError } from '@hypersync/base';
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
import { licensesIn, type IssuedLicense } from './list.ts';
import { ledgerFile, readLedger, requireRecords, unsharedRecords, type Ledger, type LicenseRecord } from './records.ts';

/** The license ledger, open for one change. */
export interface OpenLedger {
  /** The licenses before the change, oldest first. */
  readonly all: readonly IssuedLicense[];
  add(record: LicenseRecord): Promise<void>;
  rename(ids: readonly string[], name: string): Promise<void>;
}

/**
 * Locks the tree, checks that the workspace is current, and runs a function that may issue a license.
 * @throws HS-1745, HS-1750 or HS-1824 if the keys, the records or the tree are not current.
 */
export function withLedger<T>(workspace: Workspace, use: (ledger: OpenLedger) => Promise<T>): Promise<T> {
  return withTree(workspace, async () => {
    const bucket = await bucketForIssuing(workspace);
    requireRecords(workspace);
    const state = readState(workspace.paths.tree, workspace.vendor);
    const heads = readHeads(workspace.paths.tree);
    adoptKeys(workspace, state.keys);
    checkKeysMatchTree(workspace, readKeys(workspace), { heads, state, now: workspace.clock.now() });
    await checkNotBehindRegistry(workspace, heads);
    const ledger = readLedger(workspace);
    return use({
      all: licensesIn(workspace, ledger, state.revokedSerials),
      add: async (record) => {
        if (!isHyperSyncError(bucket))
          return commit(workspace, bucket, { ...ledger, licenses: [...ledger.licenses, record] });
        const detail = `the license is recorded only in licenses/ until you run hyper-publish license sync. ${bucket.message}`;
        workspace.onProgress({ step: 'note', detail });
      },
      rename: async (ids, name) => {
        if (isHyperSyncError(bucket)) throw bucket;
        const others = ledger.customers?.filter(({ id }) => !ids.includes(id)) ?? [];
        await commit(workspace, bucket, { ...ledger, customers: [...others, ...ids.map((id) => ({ id, name }))] });
      },
    });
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
    await commit(workspace, bucket, readLedger(workspace));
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
 * Opens the bucket, or returns the error if the workspace may issue without it. A workspace outside Git may, because it
 * keeps the record in `licenses/`.
 */
async function bucketForIssuing(workspace: Workspace): Promise<Bucket | null | HyperSyncError> {
  try {
    return await bucketOf(workspace);
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code === codes.storedTreeConflict || isTracked(workspace)) throw thrown;
    return thrown;
  }
}

async function bucketOf(workspace: Workspace): Promise<Bucket | null> {
  const location = readBucketLocation(workspace.directory);
  return location && (await import('../bucket/working-copy.ts')).openBucket(workspace, location, undefined);
}

async function commit({ paths }: Workspace, bucket: Bucket | null, ledger: Ledger): Promise<void> {
  const file = ledgerFile(ledger);
  const present = readBounded(join(paths.tree, file.path), LIMITS.licenseLedgerBytes);
  if (present !== null && Buffer.compare(present, file.bytes) === 0) return;
  if (bucket === null) commitFiles(paths.tree, [file]);
  else await bucket.commit([file]);
}
