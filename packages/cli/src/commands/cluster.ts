import type { DataLoss, Migration, MigrationPlan, MigrationTarget } from '@hypersync/api/rest';
import { codes, ERRORS, HyperSyncError } from '@hypersync/base';
import type { AuthorizerFlags, EpochChange } from '../remote/authorizers.ts';
import { jsonObjectFlag, usageError, type Context } from '../context.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch, reportDryRun } from '../remote/epoch-change.ts';
import { describeJoining } from '../remote/join-progress.ts';
import type { Remote } from '../remote/remote.ts';
import { plain, quotedList } from '../report.ts';
import { shellCommand } from '../shell-command.ts';

export type MigrateAction = 'plan' | 'start' | 'status' | 'verify' | 'abort';

export interface MigrateFlags extends AuthorizerFlags {
  readonly to?: string;
  readonly protocolConfig?: string;
  readonly allowWeaker?: boolean;
}

/**
 * Runs a migration subcommand. `plan` is a dry run, `start` migrates the running cluster, `status` shows progress,
 * `verify` checks that all members started the epoch with the same state, and `abort` stops it while that is still
 * possible.
 */
export async function migrate(context: Context, flags: MigrateFlags, action: MigrateAction): Promise<number> {
  const remote = remoteOf(context, flags);
  if (action === 'status') return migrationStatus(context, remote);
  if (action === 'verify') return verifyMigration(context, remote);
  if (action === 'abort') return cancelMigration(context, remote);
  if (flags.to === undefined) throw usageError('The target mechanism is missing. Pass it with --to.');
  const target = targetOf(flags.to, flags);
  const { to, protocolConfig, allowWeaker } = flags;
  const change = { words: ['migrate', 'start'], flags: { to, protocolConfig, allowWeaker } };
  if (action === 'start') return migrateTo(context, flags, change, target);
  const plan = await remote.call('planMigration', { body: target });
  const { kind: move, ...facts } = plan;
  const { api, config, tokenFile, ca, cert, key } = flags;
  const access = { api, config, tokenFile, ca, cert, key };
  const command = shellCommand(change.words, { ...change.flags, allowWeaker: move === 'consent', ...access });
  context.report.result({ schemaVersion: 1, kind: 'migration-plan', move, ...facts }, planText(plan, command));
  return plan.possible ? 0 : new HyperSyncError(codes.migrationNotPossible, '').exitCode;
}

/** Changes the epoch, and prints the result. */
export async function migrateTo(
  context: Context,
  flags: MigrateFlags,
  change: EpochChange,
  wanted: MigrationTarget,
): Promise<number> {
  const { report } = context;
  const target = flags.allowWeaker === true ? { ...wanted, allowWeaker: true } : wanted;
  const migrated = await changeEpoch(context, flags, change, 'startMigration', { body: target });
  if (flags.dryRun === true) return reportDryRun(context, migrated);
  const { epoch, mechanism, effect, savedTo, unready = [] } = migrated;
  const outcome = change.words[0] === 'members' ? 'The members are changed' : 'The migration is complete';
  const summary = effect === 'unchanged' ? 'The cluster already matches the target' : outcome;
  const saved = savedTo === undefined ? '' : `\nThe node has saved the dropped and changed data in ${plain(savedTo)}.`;
  report.result(
    {
      schemaVersion: 1,
      kind: 'migrated',
      changed: effect !== 'unchanged',
      epoch,
      mechanism,
      effect,
      ...(savedTo !== undefined && { savedTo }),
    },
    `${summary}: ${mechanism}, epoch ${epoch}.${saved}`,
  );
  // The change is partial while a new member does not serve, which `changeEpoch` has said.
  return unready.length === 0 ? 0 : ERRORS[codes.nodeNotReady].exit;
}

async function verifyMigration({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.call('getMigration');
  const reporting = (what: boolean | null): readonly string[] =>
    Object.keys(found.agreement).filter((member) => found.agreement[member] === what);
  const [other, silent] = [reporting(false), reporting(null)];
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    `Epoch ${found.epoch} of ${found.mechanism}: ${agreementText({ other, silent })}${signedBy(found)}`,
  );
  return other.length > 0 ? new HyperSyncError(codes.invalidEpoch, '').exitCode : 0;
}

function agreementText({ other, silent }: Readonly<Record<'other' | 'silent', readonly string[]>>): string {
  if (other.length > 0)
    return `These members started with a different state: ${quotedList(other)}. That is expected only under quorum, with faultyStores or with members of a release before 0.5.0.`;
  if (silent.length > 0)
    return `No member reported a different state, but these have not reported yet: ${quotedList(silent)}.`;
  return 'Every member started with the same state.';
}

function signedBy({ certificate }: Migration): string {
  if (certificate === null) return '';
  const names = quotedList(certificate.signatures.map(({ member }) => member));
  return ` The epoch certificate is signed by ${names} (${certificate.confidence} confidence).`;
}

async function cancelMigration({ report }: Context, remote: Remote): Promise<number> {
  const { cancelled } = await remote.call('cancelMigration');
  const summary = cancelled
    ? 'The migration was cancelled. Nothing has changed.'
    : 'Nothing was cancelled: this node has no migration in progress, or its epoch is already ending. To revert, start another migration.';
  report.result({ schemaVersion: 1, kind: 'migration-cancelled', cancelled }, summary);
  return 0;
}

async function migrationStatus({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.call('getMigration');
  const { phase, epoch, mechanism, behind, joining = [] } = found;
  const late = behind.length === 0 ? '' : `; members still entering it: ${quotedList(behind)}`;
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    [`${phaseText(phase)}. Epoch ${epoch} runs ${mechanism}${late}.`, ...joining.map(describeJoining)].join('\n'),
  );
  return 0;
}

function phaseText(phase: Migration['phase']): string {
  if (phase === 'idle') return 'No migration is in progress';
  // `draining` also occurs just after a cluster forms or a node starts.
  if (phase === 'draining') return 'Not every member has confirmed the current epoch yet';
  return `The migration is in the ${phase} phase`;
}

function planText(plan: MigrationPlan, command: string): string {
  const { from, to, askers, problems, possible, reason } = plan;
  const notReady = Object.entries(problems).map(([member, why]) => `  node "${member}" ${why}`);
  return [
    `${from.mechanism} (epoch ${from.epoch}) -> ${to.mechanism} (epoch ${to.epoch}): ${possible ? 'possible' : `not possible: ${reason}`}`,
    ...lossLines(plan),
    ...(notReady.length === 0 ? ['Every member is ready.'] : ['These members are not ready:', ...notReady]),
    ...(possible ? [`To migrate, run: ${command}`, ...byzantineHint(askers)] : []),
  ].join('\n');
}

/** Describes what a migration loses. */
export function lossLines({ kind, losses, data = [], stoppedOperations = [] }: MigrationPlan): readonly string[] {
  return [
    ...(kind === 'consent' ? [`This migration requires --allow-weaker because it loses: ${losses.join('; ')}.`] : []),
    ...dataLines(data),
    ...(stoppedOperations.length === 0
      ? []
      : [`These operations stop working: ${plain(stoppedOperations.join(', '))}.`]),
  ];
}

function dataLines(data: readonly DataLoss[]): readonly string[] {
  if (data.length === 0) return [];
  const examples = data
    .flatMap((loss) => loss.examples)
    .map(({ key, before, after }) => `  ${plain(`${key}: [${before.join(', ')}] -> [${after.join(', ')}]`)}`);
  return [...new Set(examples), 'The members first save this data under dropped/ in their data directories.'];
}

function byzantineHint(askers: number): readonly string[] {
  if (askers === 1) return [];
  return [
    `Under a Byzantine mechanism, the command must reach at least ${askers} members directly. It contacts the members on this host, or the comma-separated addresses in --api.`,
  ];
}

function targetOf(mechanism: string, { protocolConfig: config }: MigrateFlags): MigrationTarget {
  if (config === undefined) return { mechanism };
  // The node checks the values against the contract, and names a wrong one in its error.
  return { mechanism, config: jsonObjectFlag(config, '--protocol-config') as MigrationTarget['config'] };
}
