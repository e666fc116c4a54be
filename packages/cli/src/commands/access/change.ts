/** @file Plans a change of the cluster's security settings, shows it, and makes it. */
import type { SecurityChange, SecurityChanged, SecurityPlan, SecurityState } from '@hypersync/api/rest';
import { codes, HyperSyncError } from '@hypersync/base';
import { confirm } from '../../confirm.ts';
import type { Context } from '../../context.ts';
import type { AuthorizerFlags, EpochChange } from '../../remote/authorizers.ts';
import { remoteOf } from '../../remote/endpoints.ts';
import { changeEpoch, DRY_RUN } from '../../remote/epoch-change.ts';
import type { Remote } from '../../remote/remote.ts';
import { differenceLines } from './settings-text.ts';

export interface ChangeFlags extends AuthorizerFlags {
  readonly dryRun?: boolean;
  readonly override?: boolean;
  readonly replaces?: string;
  readonly yes?: boolean;
  /** Set if the settings come from a backup. */
  readonly fromBackup?: true;
}

/** Returns the security settings in force on a node. */
export function readSecurity(remote: Remote): Promise<SecurityState> {
  return remote.call('getSecuritySettings');
}

/** Asks a node what a change of the settings would do. */
export function planChange(
  context: Context,
  flags: ChangeFlags,
  settings: SecurityChange['settings'],
): Promise<SecurityPlan> {
  const body = { settings, override: flags.override === true, fromBackup: flags.fromBackup };
  return remoteOf(context, flags).call('planSecuritySettings', { body });
}

/** Sends all settings, so that Byzantine members propose the same whatever their own files say. */
export function commitChange(
  context: Context,
  flags: ChangeFlags,
  command: EpochChange,
  plan: SecurityPlan,
): Promise<SecurityChanged> {
  const body = { settings: plan.after, replaces: plan.replaces, override: true, fromBackup: flags.fromBackup };
  return changeEpoch(context, flags, command, 'changeSecuritySettings', { body });
}

/** Runs a command that changes the settings. On a terminal it asks first. */
export async function changeSettings(
  context: Context,
  flags: ChangeFlags,
  command: EpochChange,
  plan: SecurityPlan,
): Promise<number> {
  const { environment, report } = context;
  const { source, before, after, warnings } = plan;
  if (flags.replaces !== undefined && flags.replaces !== plan.replaces)
    throw new HyperSyncError(
      codes.securitySettingsChanged,
      'The security settings do not have the digest in --replaces.',
      {
        hint: 'Run hypersync access show --policy, and make your change again on the current policy.',
      },
    );
  const difference = differenceLines(before, after);
  const finish = (effect: string, text: string, { epoch, revision }: Partial<SecurityChanged> = {}): number => {
    const position = { epoch: epoch ?? null, revision: revision ?? null };
    const result = { changed: effect !== 'unchanged', effect, ...position, difference, warnings, settings: after };
    report.result({ schemaVersion: 1, kind: 'access-change', ...result }, text);
    return 0;
  };
  for (const warning of warnings) report.warn(warning);
  if (source === 'cluster' && difference.length === 0)
    return finish('unchanged', 'The cluster already has these settings.');
  const adoption = "From now on the cluster decides the security settings, and the members' files no longer do.";
  const preview = [...difference, ...(source === 'files' ? [adoption] : [])].join('\n');
  if (flags.dryRun === true) return finish('planned', `${preview}\n${DRY_RUN}`);
  const asks = flags.yes !== true && environment.isInteractive?.() === true;
  if (asks && !(await confirm(environment, `${preview}\nApply this on all members?`)))
    throw new HyperSyncError(codes.confirmationRequired, 'The change was not confirmed. Nothing has changed.');
  const repeated = { ...command, flags: { ...command.flags, override: flags.override } };
  const changed = await commitChange(context, flags, repeated, plan);
  const since = changed.revision === null ? '' : `, after revision ${changed.revision}`;
  const outcome = `The settings are in force from epoch ${changed.epoch}${since}. A member that is down adopts them when it returns.`;
  return finish('applied', asks ? outcome : `${preview}\n${outcome}`, changed);
}
