/** @file Restores a backup into an application's cluster, as the initial state of a new epoch. */
import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, fromUtf8, HyperSyncError } from '@hypersync/base';
import { encode } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import type { SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import { isApplicationFault, type Application, type BlobRef, type SnapshotHead } from '@hypersync/state';
import { requireApplicationRecords } from '../epoch/features.ts';
import { SWITCH_MS } from '../lifecycle/timeouts.ts';
import { offsetError } from '../mechanism-state/snapshot-upload.ts';
import type { MigrationPlan, MigrationTarget } from '../migration/coordinator.ts';
import type { Node } from '../node/node.ts';
import { HOLD_MS, type HeldBackups } from '../runner/held-backups.ts';
import { FETCH_BACKUP_TOPIC, spreadsBackup, type Fetched } from '../runner/restore-epoch.ts';
import { ApplicationUpload, type UploadedBackup } from './application-upload.ts';

/** How often a restore is asked for if other epochs, such as a rise of the rules' version, come first. */
const ATTEMPTS = 3;
const PENDING: Fetched = 'pending';

/** The upload that each node is receiving. */
const uploads = new WeakMap<Node, { readonly owner: string; readonly file: ApplicationUpload; readonly at: number }>();

/**
 * Takes a part of a file, as `SnapshotUploads.receive` does. An error ends the upload.
 *
 * @throws HS-2019 below feature version 6, HS-2065 for another application's backup, and HS-2029 for a damaged one.
 */
export async function receiveBackup(
  node: Node,
  machine: Application,
  client: string,
  { id, offset, data, more }: SnapshotPart,
): Promise<UploadedBackup | null> {
  requireApplicationRecords(node.epoch, "Restores of an application's state");
  const owner = JSON.stringify([client, id]);
  const last = uploads.get(node);
  const continues = offset > 0 && last?.owner === owner && performance.now() - last.at < HOLD_MS;
  const file = continues ? last.file : new ApplicationUpload(node, machine, backupsOf(node));
  if (offset !== file.length) throw offsetError(file.length, offset);
  uploads.delete(node);
  await file.append(data, !more);
  const backup = !more || (data.length === 0 && file.isComplete) ? await file.end() : null;
  if (more) uploads.set(node, { owner, file, at: performance.now() });
  return backup;
}

/** Describes why a file might be of another application although nothing in it says so, or returns null. */
export function doubtAbout({ application, position }: SnapshotHead, node: Node): string | null {
  if (application === undefined && position.class !== 'total-order')
    return 'The backup has the keys of a mechanism without total order, which may not be those of this application.';
  const isNameless = application !== undefined && application.name === undefined;
  return isNameless && node.epoch.application?.name !== undefined
    ? 'The backup is of an application without a name, which may not be this one.'
    : null;
}

/**
 * Hands a backup to the members, and has them check that they could start from it. Nothing changes.
 *
 * @throws HS-2053 if a member objects, or too few are reachable.
 */
export async function checkBackup(node: Node, backup: UploadedBackup): Promise<void> {
  await prepare(node, backup);
  if (isRestored(node, backup)) return;
  const { problem } = await node.migration.plan(targetOf(node, backup));
  if (problem !== null) throw refusalFor(`${problem}.`);
}

/**
 * Replaces the state of all members, and waits until this node has loaded it.
 *
 * @throws HS-2064 if the application rejects the backup. The cluster then keeps its state.
 * @throws The errors of `Migration.start`.
 */
export async function restoreBackup(node: Node, backup: UploadedBackup): Promise<Omit<SnapshotReceipt, 'offset'>> {
  const { rejections } = backupsOf(node);
  rejections.delete(backup.restored.hash);
  let plan: MigrationPlan | null = null;
  for (let attempts = 1; !isRestored(node, backup); attempts++) {
    try {
      await prepare(node, backup);
      if (!isRestored(node, backup)) plan = await node.migration.start(targetOf(node, backup));
    } catch (thrown) {
      // A large state takes longer than a migration may, and the rules may have risen again since.
      await untilLoaded(node);
      if (isRestored(node, backup) || node.ended !== null) break;
      const [rejection, error] = [rejections.get(backup.restored.hash), errorFrom(thrown)];
      if (rejection !== undefined)
        throw new HyperSyncError(rejection.code, `${rejection.message} The cluster has kept its state.`, {
          hint: 'Name another backup, or deploy code that can read this one.',
          cause: rejection,
        });
      if (error.code === codes.migrationNotPossible) throw refusalFor(error.message);
      if (error.code !== codes.migrationSuperseded || attempts === ATTEMPTS) throw thrown;
    }
  }
  await untilLoaded(node);
  if (node.ended !== null) throw errorAfterEnd(node.ended, rejections.has(backup.restored.hash));
  const unchecked = Object.entries(plan?.members ?? {}).flatMap(([id, problem]) => (problem === '' ? [] : id));
  return {
    summary: { restored: backup.entries, deleted: 0, untyped: 0, flattened: 0, kept: 0, skipped: 0 },
    ...(plan?.savedTo !== undefined && { savedTo: plan.savedTo }),
    ...(unchecked.length > 0 && { unchecked }),
  };
}

/**
 * A member stops if its application cannot read a backup that a quorum restores, or cannot return to the former state
 * after a backup that was rejected.
 */
function errorAfterEnd(ended: HyperSyncError, isRejected: boolean): HyperSyncError {
  const { cause } = ended;
  if (!isApplicationFault(cause)) return ended;
  const outcome = isRejected
    ? 'The backup was not restored, and the former state is still on disk.'
    : 'The other members may have restored the backup.';
  const hint = 'Correct the code, and restart each member that has stopped. Then read the state.';
  return new HyperSyncError(cause.code, `${ended.message} ${outcome}`, { hint, cause });
}

function backupsOf({ heldBackups, id }: Node): HeldBackups {
  if (heldBackups !== null) return heldBackups;
  throw new HyperSyncError(codes.nodeNotRunning, `Node "${id}" has not loaded its state yet.`);
}

function isRestored({ epoch }: Node, { restored }: UploadedBackup): boolean {
  return isDeepStrictEqual(epoch.application?.restored, restored);
}

/** @throws HS-2405 if another restore has come first. */
function targetOf({ epoch }: Node, { restored }: UploadedBackup): MigrationTarget {
  const current = epoch.application!;
  if ((current.restored?.count ?? 0) >= restored.count)
    throw new HyperSyncError(codes.restoreFailed, 'Another backup has been restored since this upload began.', {
      details: { retryable: false },
    });
  // No command runs under older rules than before, so the members convert an older backup.
  const version = Math.max(current.version, restored.form?.version ?? 1);
  const streams = restored.form?.streams && { streams: restored.form.streams };
  return { mechanism: epoch.mechanism, application: { ...current, version, ...streams, restored } };
}

async function prepare(node: Node, { restored: { hash, size } }: UploadedBackup): Promise<void> {
  const { member } = node;
  if (spreadsBackup(member, node.id)) await Promise.all(member.peers.map((peer) => hand(node, peer, { hash, size })));
  await node.until(() => !node.migration.isCoordinating && !node.member.sealed, SWITCH_MS);
}

/** Waits while a member fetches a backup. */
async function hand(node: Node, peer: NodeId, head: BlobRef): Promise<void> {
  try {
    while (fromUtf8(await node.peerCalls.call(peer, FETCH_BACKUP_TOPIC, encode(head))) === PENDING);
  } catch {
    // Whatever has failed, the preflight checks find out whether the member is down or lacks the backup.
  }
}

function untilLoaded(node: Node): Promise<boolean> {
  const isLoaded = (): boolean => node.ended !== null || (!node.member.sealed && node.member.state.complete);
  return node.until(isLoaded, HOLD_MS);
}

function refusalFor(problem: string): HyperSyncError {
  const hint = problem.includes(codes.applicationMismatch)
    ? "Deploy code that has the backup's version of the rules to every member, and restore again."
    : 'Run hypersync status, correct what it shows for these members, and restore again.';
  return new HyperSyncError(codes.migrationNotPossible, `${problem} Nothing was restored.`, { hint });
}
