/** @file Brings back the security settings of a backup, before its data. */
import type { SecurityState } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { isSecuritySettings, withRevocations, type SecuritySettings } from '@hypersync/host';
import { commitChange, planChange, readSecurity, type ChangeFlags } from '../commands/access/change.ts';
import { differenceLines } from '../commands/access/settings-text.ts';
import type { Context } from '../context.ts';
import { namedApis, remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import type { Restorable } from './restore.ts';

export interface SecurityFlags extends NodeFlags {
  /** By default, the saved settings are restored only into a cluster that has no policy. */
  readonly security?: 'restore' | 'keep';
}

/** `absent` means that the backup has only the default settings. */
export type SecurityOutcome = 'absent' | 'unchanged' | 'restored' | 'kept';

/** If reading the settings fails with these, the restore goes on, because restoring keys has never needed more. */
const OUT_OF_REACH: ReadonlySet<ErrorCode> = new Set([
  codes.invalidUsage,
  codes.connectionLost,
  codes.apiUnauthenticated,
  codes.apiForbidden,
  codes.unsupportedOperation,
]);

/** The refusals of new settings that do not apply to saved ones. A node that gives them knows `fromBackup`. */
const WAIVED_FOR_BACKUPS: ReadonlySet<ErrorCode> = new Set([codes.policyUnconfined, codes.securitySettingUnmet]);

const KEEP_ADVICE = "To restore the keys under the cluster's present settings, pass --security keep.";

/** @throws If the settings should be restored and the cluster refuses them. Nothing has been restored then. */
export async function restoreSecurity(
  context: Context,
  flags: SecurityFlags,
  source: Restorable,
): Promise<SecurityOutcome> {
  const { security: saved } = source.head;
  if (saved === undefined) return 'absent';
  if (flags.security === 'keep') return 'kept';
  let target: SecurityState | null = null;
  try {
    if (!isSecuritySettings(saved))
      throw new HyperSyncError(
        codes.snapshotCorrupt,
        `${source.input.name} has settings that this release cannot use.`,
      );
    target = await readTarget(context, flags);
    return await restoreInto(context, flags, saved, target, source.input.name);
  } catch (thrown) {
    const { code, message, hint } = errorFrom(thrown);
    const isOutOfReach = target === null ? OUT_OF_REACH.has(code) : code === codes.unsupportedOperation;
    // The members' own hint suggests --partial, with which several restores would run at once.
    const advice = target !== null && code === codes.invalidUsage ? 'Name their APIs with --api URL,URL.' : hint;
    // A node that was not reached has refused nothing, and keeping its settings would leave the keys without a policy.
    const alternative = target === null && isOutOfReach ? '' : ` ${KEEP_ADVICE}`;
    if (flags.security === 'restore' || !isOutOfReach)
      throw new HyperSyncError(
        code,
        `The security settings of the backup, and so its keys, were not restored. ${message}`,
        { hint: `${advice}${alternative}` },
      );
    context.report.warn(
      `The backup has security settings, which were not compared or restored. ${message} If this cluster has no access policy, every client can read all restored keys.`,
    );
    return 'kept';
  }
}

function readTarget(context: Context, flags: SecurityFlags): Promise<SecurityState> {
  // The node that is configured on this host may belong to another cluster than the one that `--clients` names.
  if (flags.clients !== undefined && namedApis(context, flags) === null)
    throw new HyperSyncError(codes.invalidUsage, 'That needs --api beside --clients.');
  return readSecurity(remoteOf(context, flags));
}

async function restoreInto(
  context: Context,
  flags: SecurityFlags,
  saved: SecuritySettings,
  { source, settings: present }: SecurityState,
  file: string,
): Promise<SecurityOutcome> {
  const { report } = context;
  // What needs a key of each member stays as the members have it. Personal data is never turned off.
  const merged: SecuritySettings = {
    ...present,
    policy: saved.policy,
    audit: { ...saved.audit, checkpoints: present.audit.checkpoints },
    personalData: saved.personalData || present.personalData,
  };
  // No revocation is undone.
  const wanted = withRevocations(merged, saved.revoked ?? [], context.environment.clock.now());
  if (saved.multiSignatures && !present.multiSignatures) report.warn(needsKeys('multi-signatures'));
  if (saved.audit.checkpoints && !present.audit.checkpoints) report.warn(needsKeys('audit-checkpoints'));
  const difference = differenceLines(present, wanted);
  if (difference.length === 0) return 'unchanged';
  const hasOwn = present.policy !== null || (source === 'cluster' && saved.policy === null);
  if (flags.security !== 'restore' && hasOwn) {
    const head = 'The cluster keeps its security settings. With --security restore, they would change as follows:';
    report.note([head, ...difference].join('\n'));
    return 'kept';
  }
  const command = { words: ['snapshot', 'restore', file], flags: { security: flags.security } };
  const change = async (how: ChangeFlags): ReturnType<typeof commitChange> =>
    commitChange(context, how, command, await planChange(context, how, wanted));
  const { epoch } = await change(flags).catch((thrown: unknown) => {
    const { code, message } = errorFrom(thrown);
    if (!WAIVED_FOR_BACKUPS.has(code)) throw thrown;
    report.warn(`The settings are restored as they were saved. ${message}`);
    return change({ ...flags, fromBackup: true });
  });
  report.note([`The security settings of the backup are in force from epoch ${epoch}:`, ...difference].join('\n'));
  return 'restored';
}

const needsKeys = (flag: string): string =>
  `The saved cluster had ${flag} on. Give every member a key, and run hypersync access set --${flag} on.`;
