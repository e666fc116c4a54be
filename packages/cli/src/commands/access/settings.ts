/** @file `hypersync access show`, `apply`, `adopt` and `set`. */
import { LIMITS, readUserText } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { SECURITY_LIMITS, type AuditRequirements, type SecurityChange } from '@hypersync/host';
import { parseNewPolicy } from '@hypersync/server/policy';
import { absolute, usageError, type Context } from '../../context.ts';
import { ENROLLMENT_FILE, serviceNames } from '../../host-nodes.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, table } from '../../report.ts';
import { changeSettings, planChange, readSecurity, type ChangeFlags } from './change.ts';
import { findingLines, revokedLines, settingRows } from './settings-text.ts';

export interface ShowFlags extends NodeFlags {
  readonly policy?: boolean;
}

type Switch = 'on' | 'off';

export interface SetFlags extends ChangeFlags {
  readonly removePolicy?: boolean;
  readonly personalData?: Switch;
  readonly multiSignatures?: Switch;
  /** False with `--no-audit-reads`. */
  readonly auditReads?: readonly string[] | false;
  readonly auditWrites?: readonly string[] | false;
  readonly auditRetention?: string;
  readonly auditWhenFull?: AuditRequirements['whenFull'];
  readonly auditCheckpoints?: Switch;
}

/** Prints the settings in force, or only the text of the policy. */
export async function show(context: Context, flags: ShowFlags): Promise<number> {
  const state = await readSecurity(remoteOf(context, flags));
  const { source, settings } = state;
  if (flags.policy === true && settings.policy === null)
    throw usageError('No access policy is in force.', 'Apply one with hypersync access apply FILE.');
  const policy = settings.policy === null ? 'none; roles decide' : 'in force; --policy prints it';
  const overview = [
    source === 'cluster'
      ? `The cluster decides these settings. Their digest is ${state.sha256}.`
      : "Each member's files decide. These are this node's.",
    plain(table([['policy', policy], ...settingRows(settings)])),
    ...revokedLines(settings),
    ...findingLines(state),
  ].join('\n');
  const text = flags.policy === true ? plain(settings.policy!.replaceAll('\r\n', '\n')) : overview;
  context.report.result({ schemaVersion: 1, kind: 'access-settings', ...state }, text);
  return 0;
}

const ISSUER_DENIED =
  'The policy does not list the issuer, which admits hosts and renews certificates. Add "issuer: {}" to principals.';

/** Runs `access apply`, which puts the access policy in a file in force on all members. */
export async function apply(context: Context, flags: ChangeFlags, name: string): Promise<number> {
  const file = absolute(context.environment, name);
  const policy = readUserText(file, LIMITS.configBytes);
  // The node checks it too, but does not know the name of the file.
  const { ruleSet } = await parseNewPolicy(policy, file);
  const plan = await planChange(context, flags, { policy });

  const hasIssuer = serviceNames(ENROLLMENT_FILE).length > 0;
  const deniesIssuer = hasIssuer && ruleSet.deniesUnlisted && !ruleSet.principals.has('issuer');
  const warnings = [...plan.warnings, ...(deniesIssuer ? [ISSUER_DENIED] : [])];
  return changeSettings(context, flags, { words: ['access', 'apply', name], flags: {} }, { ...plan, warnings });
}

/** Runs `access adopt`, which makes one node's security settings those of the cluster. */
export async function adopt(context: Context, flags: ChangeFlags): Promise<number> {
  return changeSettings(
    context,
    flags,
    { words: ['access', 'adopt'], flags: {} },
    await planChange(context, flags, {}),
  );
}

/** Runs `access set`, which changes the security settings that the flags name. */
export async function set(context: Context, flags: SetFlags): Promise<number> {
  const change = changeOf(flags);
  if (Object.keys(change).length === 0)
    throw usageError('No setting was given.', 'Run hypersync access set --help for the settings.');
  const { removePolicy, personalData, multiSignatures, auditRetention, auditWhenFull, auditCheckpoints } = flags;
  const command = {
    words: [
      'access',
      'set',
      ...prefixWords('audit-reads', flags.auditReads),
      ...prefixWords('audit-writes', flags.auditWrites),
    ],
    flags: { removePolicy, personalData, multiSignatures, auditRetention, auditWhenFull, auditCheckpoints },
  };
  return changeSettings(context, flags, command, await planChange(context, flags, change));
}

function prefixWords(flag: string, prefixes: SetFlags['auditReads']): readonly string[] {
  if (prefixes === undefined) return [];
  return prefixes === false ? [`--no-${flag}`] : [`--${flag}`, ...prefixes];
}

function changeOf(flags: SetFlags): SecurityChange {
  const { personalData, multiSignatures, auditReads, auditWrites, auditRetention } = flags;
  const { auditWhenFull: whenFull, auditCheckpoints: checkpoints } = flags;
  const audit = {
    ...(auditReads !== undefined && { reads: auditReads || [] }),
    ...(auditWrites !== undefined && { writes: auditWrites || [] }),
    ...(auditRetention !== undefined && { retentionDays: parseRetention(auditRetention) }),
    ...(whenFull !== undefined && { whenFull }),
    ...(checkpoints !== undefined && { checkpoints: checkpoints === 'on' }),
  };
  return {
    ...(flags.removePolicy === true && { policy: null }),
    ...(personalData !== undefined && { personalData: personalData === 'on' }),
    ...(multiSignatures !== undefined && { multiSignatures: multiSignatures === 'on' }),
    ...(Object.keys(audit).length > 0 && { audit }),
  };
}

/** Returns null for `forever`. */
function parseRetention(text: string): number | null {
  return text === 'forever'
    ? null
    : durationFlag(text, '--audit-retention', { unit: 'd', most: SECURITY_LIMITS.retentionDays });
}
