/** @file Brings back the security settings of a backup, before its data. */
import type { SecurityState } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { isSecuritySettings, withRevocations, type SecuritySettings } from '@hypersync/host';
import { commitChange, planChange, readSecurity, type ChangeFlags } from '../commands/access/change.ts';
import { differenceLines } from '../commands/access/settings-text.ts';
import type { Context } from '../context.ts';
import { namedApis, remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import { requireConsent, type ConsentFlags } from './losses.ts';
import type { Restorable } from './restore.ts';

export interface SecurityFlags extends NodeFlags, ConsentFlags {
  /** By default, the saved settings are restored into a cluster that has no policy. Another policy needs a choice. */
  readonly security?: 'restore' | 'keep';
}

/** `absent` means that the backup has only the default settings. */
export type SecurityOutcome = 'absent' | 'unchanged' | 'restored' | 'kept';

/** The refusals of new settings that do not apply to saved ones. A node that gives them knows `fromBackup`. */
const WAIVED_FOR_BACKUPS: ReadonlySet<ErrorCode> = new Set([codes.policyUnconfined, codes.securitySettingUnmet]);

export const KEEP_ADVICE = "To restore the keys under the cluster's present settings, pass --security keep.";

/** @throws If the settings cannot be compared or applied, unless `--security keep` waives them. */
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
    if (code === codes.restoreNeedsConsent) throw thrown;
    // The members' own hint suggests --partial, with which several restores would run at once.
    const advice = target !== null && code === codes.invalidUsage ? 'Name their APIs with --api URL,URL.' : hint;
    throw new HyperSyncError(
      code,
      `The security settings of the backup, and so its keys, were not restored. ${message}`,
      { hint: `${advice} ${KEEP_ADVICE}` },
    );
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
  const needKeys = [
    saved.multiSignatures && !present.multiSignatures && 'multi-signatures',
    saved.audit.checkpoints && !present.audit.checkpoints && 'audit-checkpoints',
  ].filter((flag) => flag !== false);
  const turnOn = `Give every member a key, and run hypersync access set ${needKeys.map((flag) => `--${flag} on`).join(' ')}.`;
  requireConsent(
    flags,
    needKeys.map((flag) => `the setting ${flag}, which is off in this cluster`),
    turnOn,
  );
  if (needKeys.length > 0) report.note(`The saved cluster had ${needKeys.join(' and ')} on. ${turnOn}`);
  const difference = differenceLines(present, wanted);
  if (difference.length === 0) return 'unchanged';
  const hasOwn = present.policy !== null || (source === 'cluster' && saved.policy === null);
  if (flags.security !== 'restore' && hasOwn) {
    if (saved.policy !== null && saved.policy !== present.policy) {
      report.note(["The backup's settings differ from the cluster's as follows:", ...difference].join('\n'));
      const message = 'The backup has another access policy than the cluster. Nothing was restored.';
      throw new HyperSyncError(codes.restoreNeedsConsent, message, {
        hint: `To put the saved policy in force, pass --security restore. ${KEEP_ADVICE}`,
      });
    }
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
