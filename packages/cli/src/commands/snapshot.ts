import { codes, HyperSyncError } from '@hypersync/base';
import { requireWholeState, type SnapshotHead } from '@hypersync/host';
import { absolute, exitAfter, usageError, type Context } from '../context.ts';
import { withClient } from '../remote/client.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { contentText, keysText, verifyFile, type SnapshotResult } from '../snapshot/file.ts';
import { withInput, type SnapshotInput } from '../snapshot/input.ts';
import { detectStream, streamSnapshot } from '../snapshot/output.ts';
import { refuseEmpty } from '../snapshot/losses.ts';
import { reportMovedLeases } from '../snapshot/moved-leases.ts';
import {
  checkTarget,
  prepareRestore,
  rehearseRestore,
  restoreAskersOf,
  restoreSnapshot,
  type Restorable,
} from '../snapshot/restore.ts';
import { restoreApplication } from '../snapshot/restore-application.ts';
import { restoreRevocations } from '../snapshot/restore-revocations.ts';
import { restoreSecurity, type SecurityFlags } from '../snapshot/restore-security.ts';
import { saveSnapshot, type SaveFlags } from '../snapshot/save.ts';
import { missingValuesError, reportRestoredValues } from './personal-data/missing-values.ts';

export type SnapshotAction = 'save' | 'verify' | 'restore';

export interface SnapshotFlags extends SecurityFlags, SaveFlags {
  readonly exact?: boolean;
  readonly skipUnfit?: boolean;
  readonly partial?: boolean;
}

/** A scheduled backup, whose data keys are stored beside it. */
export interface StoredBackup {
  readonly name: string;
  /** Restores the data keys after the values. Returns why personal data stays unreadable, if it does. */
  restoreDataKeys(): Promise<HyperSyncError | undefined>;
}

/**
 * Runs a snapshot subcommand: `save` all keys and values, `verify` a file, or `restore` it into a running cluster.
 * @param backup The scheduled backup that the file holds. The result then names it instead of the file.
 */
export async function snapshot(
  context: Context,
  flags: SnapshotFlags,
  action: SnapshotAction,
  name: string,
  backup?: StoredBackup,
): Promise<number> {
  const standard = action === 'save' ? '/dev/stdout' : '/dev/stdin';
  const file = name === '-' ? standard : absolute(context.environment, name);
  const { head, entries, outcome, fields, shortfall } = await (action === 'save'
    ? save(context, flags, file)
    : read(context, flags, action, file, backup));
  const { mechanism, position, at, revision, localMember, application } = head;
  if (localMember !== undefined) context.report.warn(localWarning(head));
  context.report.result(
    {
      schemaVersion: 1,
      kind: 'snapshot',
      action,
      file: backup?.name ?? file,
      entries,
      mechanism,
      position,
      at,
      revision,
      localMember,
      application,
      ...fields,
    },
    `${backup === undefined ? file : `Backup ${backup.name}`} ${outcome}: ${contentText(head, entries)} as of ${at}.`,
  );
  return exitAfter(context, shortfall);
}

function localWarning({ localMember, position }: SnapshotHead): string {
  const copy = `This backup is the copy of member "${localMember}" alone, at epoch ${position.epoch}`;
  if (position.class !== 'total-order')
    return `${copy}. It lacks every acknowledged write that has not reached this member, and other members may have different ones.`;
  return `${copy}, index ${position.index}. Later acknowledged writes may be missing. Of several members' files, the newest has the highest epoch, and then the highest index.`;
}

const ONLY_ETCD = '--skip-unfit applies only to snapshot restore of a snapshot of etcd.';

const ONLY_APPLICATION = "--partial applies only to the restore of an application's state.";

async function save(context: Context, flags: SnapshotFlags, path: string): Promise<SnapshotResult> {
  const kind = await detectStream(context, path);
  if (kind === 'stdout') context.report.reserveStdout();
  if (kind === null)
    return { ...(await saveSnapshot(context, remoteOf(context, flags), path, flags)), outcome: 'was saved' };
  const summary = await streamSnapshot(context, () => remoteOf(context, flags), { kind, path }, flags);
  return { ...summary, outcome: 'has received the snapshot' };
}

function read(
  context: Context,
  flags: SnapshotFlags,
  action: 'verify' | 'restore',
  path: string,
  backup: StoredBackup | undefined,
): Promise<SnapshotResult> {
  if (action === 'restore')
    return withInput(context, { path, isReadOnce: false }, (input) => restore(context, flags, input, backup));
  return withInput(context, { path, isReadOnce: true }, (input) => verify(context, input));
}

async function verify(context: Context, input: SnapshotInput): Promise<SnapshotResult> {
  if (input.kind !== 'etcd') return { ...(await verifyFile(context, input)), outcome: 'is intact' };
  const { verifyEtcdSnapshot } = await import('../snapshot/etcd/import.ts');
  return verifyEtcdSnapshot(context, input);
}

async function restore(
  context: Context,
  flags: SnapshotFlags,
  input: SnapshotInput,
  backup: StoredBackup | undefined,
): Promise<SnapshotResult> {
  if (input.kind === 'etcd') {
    if (flags.partial === true) throw usageError(ONLY_APPLICATION);
    const { importEtcdSnapshot } = await import('../snapshot/etcd/import.ts');
    return withClient(context, flags, (client) => importEtcdSnapshot(context, client, input, flags));
  }
  if (flags.skipUnfit === true && input.kind === 'snapshot') throw usageError(ONLY_ETCD);
  const source = await prepareRestore(context, input);
  if (flags.exact === true) requireWholeState(source.head);
  refuseEmpty(input, source.entries, flags);
  const words = backup === undefined ? ['snapshot', 'restore', input.name] : ['backups', 'restore', backup.name];
  if (source.head.application !== undefined || (await withClient(context, flags, restoreAskersOf)) !== null)
    return restoreApplication(context, flags, source, words);
  if (flags.partial === true) throw usageError(ONLY_APPLICATION);
  return restoreKeys(context, flags, source, backup);
}

async function restoreKeys(
  context: Context,
  flags: SnapshotFlags,
  source: Restorable,
  backup: StoredBackup | undefined,
): Promise<SnapshotResult> {
  const { exact = false, allowWeaker = false } = flags;
  if (source.survey.personalValues > 0 && flags.clients !== undefined && flags.api === undefined && !allowWeaker)
    throw usageError(
      'The file holds personal values, and only the REST API can tell whether the cluster has their data keys.',
      'Pass --api beside --clients. To restore without that check, pass --allow-weaker.',
    );
  const choices = await withClient(context, flags, async (client) => {
    const checked = { exact, allowWeaker, isChecked: await checkTarget(client, source, flags) };
    const mayChangeSettings = (source.head.security ?? source.head.credentials) !== undefined;
    if (mayChangeSettings) await rehearseRestore(context, client, source, checked);
    return checked;
  });
  const security = await restoreSecurity(context, flags, source);
  await restoreRevocations(context, flags, source);
  const { atomic, losses, moved } = await withClient(context, flags, async (client) => {
    const restored = await restoreSnapshot(context, client, source, choices);
    const isMerge = restored.atomic && !exact;
    return { ...restored, moved: isMerge ? await reportMovedLeases(context, client, source) : {} };
  }).catch((thrown: unknown) => {
    if (security === 'restored')
      context.report.note(
        'The security settings of the backup stay in force, although the restore of its keys has failed.',
      );
    throw thrown;
  });
  const skipped = atomic ? 0 : source.survey.reservedKeys;
  if (skipped > 0)
    return {
      ...source,
      outcome: 'was restored without its personal data',
      fields: { exact, atomic, security, skipped, ...losses },
    };
  const { personalValues } = source.survey;
  const unreadable = personalValues > 0 ? await backup?.restoreDataKeys() : undefined;
  const personal = await reportRestoredValues(context, flags, personalValues);
  const incomplete = losses.kept === undefined ? missingValuesError(personal.missingValues) : keptError(losses.kept);
  const shortfall = unreadable ?? (allowWeaker ? undefined : incomplete);
  const outcome = shortfall === undefined ? 'was restored' : 'was restored in part';
  return { ...source, outcome, shortfall, fields: { exact, atomic, security, ...losses, ...moved, ...personal } };
}

function keptError(count: number): HyperSyncError {
  return new HyperSyncError(codes.operationRejected, `The saved values of ${keysText(count)} were not restored.`, {
    hint: 'Delete the keys that hold a typed value, and restore again. To accept the result, pass --allow-weaker.',
  });
}
