/**
 * @file Starts an epoch from an application's backup. The stop sign names the backup by its hash, and each member
 * derives the same initial state from it, whatever state it has had before.
 */
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { count, decode, record, text } from '@hypersync/base/shape';
import { AbiReader, readEntries, type NodeId } from '@hypersync/interface';
import {
  Application,
  applicationLines,
  captureApplication,
  chunksOf,
  isApplicationFault,
  readVerified,
  requireRestorable,
  type ApplicationRecord,
  type BlobRef,
  type BlobStore,
  type Checkpoint,
  type RestoredBackup,
  type SnapshotHead,
  type StateMachine,
} from '@hypersync/state';
import type { Epoch } from '../epoch/epoch.ts';
import { canAuthorize, faultModelOf } from '../epoch/fault-model.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import type { Checkpointed } from './node-state.ts';
import { agreeOnVerdict, VERDICT_TOPIC, verdictFor } from './restore-verdict.ts';

/** The call that has a member fetch a backup. It carries the head's `BlobRef`, and is answered with a `Fetched`. */
export const FETCH_BACKUP_TOPIC = 'fetch-backup';
/** It is below the timeout of calls between members. */
const FETCH_REPLY_MS = 2000;

/** `pending` asks for another call. */
export type Fetched = 'done' | 'pending' | 'unavailable';

const isBlobRef = record<BlobRef>({ hash: text, size: count });

interface RestoringNode {
  readonly member: EpochMember;
  readonly state: { readonly checkpointed: Checkpointed | null };
}

/** Returns the backup from which the next epoch starts, or null if it continues the present state. */
export function backupToRestore(current: Epoch, next: Epoch): RestoredBackup | null {
  const restored = next.application?.restored;
  return restored !== undefined && restored.count > (current.application?.restored?.count ?? 0) ? restored : null;
}

/**
 * Whether a member hands its backup to the others before it ends the epoch, so that they need not rely on it. Where one
 * member cannot ask for an epoch, it may not fill the others' disks either. Enough members then have the backup from
 * the operator, and the rest fetch it after the stop sign.
 */
export function spreadsBackup({ descriptor, genesis }: EpochMember, asker: NodeId): boolean {
  return canAuthorize(faultModelOf(descriptor, genesis.epoch), [asker]);
}

/** Answers the calls that members make during a restore. */
export function serveRestores(calls: PeerCalls, node: RestoringNode): void {
  calls.serve(FETCH_BACKUP_TOPIC, (request, from) => fetchBackupFor(from, request, node));
  calls.serve(VERDICT_TOPIC, async (request) => verdictFor(request, node.member));
}

async function fetchBackupFor(
  from: NodeId,
  request: Uint8Array,
  { member, state: { checkpointed } }: RestoringNode,
): Promise<Uint8Array> {
  const head = decode(request, isBlobRef);
  if (
    head === null ||
    !/^[0-9a-f]{64}$/.test(head.hash) ||
    checkpointed?.backups == null ||
    !spreadsBackup(member, from)
  )
    return toUtf8('unavailable' satisfies Fetched);
  const { promise, resolve } = Promise.withResolvers<Fetched>();
  const timer = setTimeout(resolve, FETCH_REPLY_MS, 'pending').unref();
  const fetched = checkpointed.backups.fetch(head).then((isDone): Fetched => (isDone ? 'done' : 'unavailable'));
  return toUtf8(await Promise.race([fetched, promise]).finally(() => clearTimeout(timer)));
}

/** A preflight check. Throws if the next epoch starts from a backup, and this member could not. */
export async function checkRestore(
  next: Epoch,
  coordinator: NodeId,
  { member, state: { checkpointed } }: RestoringNode,
  machine: StateMachine,
): Promise<void> {
  const backup = next.number === member.genesis.epoch.number + 1 ? backupToRestore(member.genesis.epoch, next) : null;
  if (backup === null) return;
  requireRestorable(backup.form ?? null, machine);
  if (checkpointed?.backups == null || !member.kind.hasLog)
    throw new HyperSyncError(codes.restoreFailed, 'It keeps no state of an application.');
  if (coordinator === member.self || spreadsBackup(member, coordinator))
    await checkpointed.backups.promise(backup, member.genesis.epoch.number);
}

/** The initial state of the epoch after a request to restore. */
export interface RestoreOutcome {
  /** False if a quorum has rejected the backup. The checkpoint then holds the former state. */
  readonly isRestored: boolean;
  readonly checkpoint: Checkpoint;
  /** Returns the lines of a backup of the former state. */
  replaced(head: Omit<SnapshotHead, 'application' | 'operations'>): Iterable<string>;
}

/** The final state of each member whose state machine has been given a backup, for a repeated attempt. */
const finalStates = new WeakMap<EpochMember, Checkpoint>();

type RestoringRecord = ApplicationRecord & { readonly restored: RestoredBackup };

/**
 * Has a sealed member's application try a backup, and follows the verdict of a quorum. A node has only one object of
 * the state machine, so the trial cannot come earlier. That object is unusable until the next epoch has loaded.
 *
 * @throws HS-2020 if no peer provides the backup, or no quorum agrees. The member tries again, or learns the outcome
 * from the others.
 * @throws HS-2064 if a quorum restores a backup that this member's application rejects.
 */
export async function tryBackup(
  member: EpochMember,
  next: RestoringRecord,
  checkpointed: Checkpointed,
  calls: Pick<PeerCalls, 'call'>,
): Promise<RestoreOutcome> {
  const { log, backups } = checkpointed;
  const { state, genesis, self } = member;
  const { machine } = state;
  const { restored } = next;
  const waiting = (what: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.nodeNotRunning, `Node "${self}" waits for ${what}.`, { hint });
  if (!(machine instanceof Application) || backups === null || !(await backups.fetch(restored)))
    throw waiting(
      'the backup that the cluster restores',
      'If the other members do not serve either, start the members that were given the backup.',
    );
  const position = { epoch: genesis.epoch.number, index: state.logIndex };
  const former =
    finalStates.get(member) ?? (await log.stage(position, state.encodeDedupTable(), captureApplication(machine)));
  finalStates.set(member, former);
  const replaced: RestoreOutcome['replaced'] = (head) => {
    const chunks = log
      .headOf(former)
      .blobs.values()
      .map((ref) => readVerified(log.blobs, ref));
    return applicationLines(head, genesis.epoch.application!, state.encodeOperations(), chunks);
  };

  const { dedup, blobs } = backups.headOf(restored);
  const rules = { version: next.version, streams: next.streams === true, hasKeys: true };
  const attempt = async (): Promise<Checkpoint> => {
    await loadBackup(machine, restored, log.blobs, blobs);
    const operations = state.encodeOperations(dedup.length === 0 ? null : dedup);
    const staged = await log.stage(position, operations, captureApplication(machine, rules));
    // The next epoch starts from this form, so the application must be able to read it too.
    const isConverted = restored.form?.version !== next.version || restored.form.streams !== next.streams;
    if (isConverted) await machine.open(chunksOf(log.blobs, log.headOf(staged).blobs), rules);
    return staged;
  };
  const trial = await attempt()
    .catch((thrown: unknown) => (isApplicationFault(thrown) ? thrown : Promise.reject(thrown)))
    .finally(() => machine.invalidate());
  const own = isApplicationFault(trial) ? 'rejected' : 'restored';
  const verdict = await agreeOnVerdict(member, { verdict: own, count: restored.count }, calls, backups.signal);
  if (verdict === null)
    throw waiting(
      `a quorum to agree on whether the application can read the backup, which it has ${own} here`,
      'Start the members that are down, and deploy the same code to all members.',
    );
  if (verdict === 'rejected') {
    const elsewhere = new HyperSyncError(
      codes.applicationFailed,
      'The application has failed to read the backup on other members.',
    );
    backups.rejections.set(restored.hash, isApplicationFault(trial) ? trial : elsewhere);
    return { isRestored: false, checkpoint: former, replaced };
  }
  if (isApplicationFault(trial)) throw trial;
  return { isRestored: true, checkpoint: trial, replaced };
}

/** Gives a backup to the state machine, in the form in which it was saved. */
async function loadBackup(
  machine: Application,
  { form }: RestoredBackup,
  store: BlobStore,
  blobs: readonly BlobRef[],
): Promise<void> {
  requireRestorable(form ?? null, machine.own);
  if (form === undefined)
    machine.load!(blobs.flatMap((ref) => readEntries(new AbiReader(readVerified(store, ref), true))));
  else
    await machine.open(chunksOf(store, blobs), {
      version: form.version,
      streams: form.streams === true,
      hasKeys: true,
    });
}
