/** @file The migration that goes with a change of tier. */
import type { MigrationPlan, UpgradePlan } from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from '../../context.ts';
import type { AuthorizerFlags } from '../../remote/authorizers.ts';
import { changeEpoch } from '../../remote/epoch-change.ts';
import type { Remote } from '../../remote/remote.ts';
import { plain } from '../../report.ts';
import { lossLines } from '../cluster.ts';

export interface MigrationFlags extends AuthorizerFlags {
  readonly mechanism?: string;
  readonly allowWeaker?: boolean;
}

/** A migration that has yet to happen. */
export interface PendingMigration {
  readonly from: string;
  readonly to: string;
  /** Whether it comes before the members restart, because the new tier lacks the running mechanism. */
  readonly isFirst: boolean;
  readonly lines: readonly string[];
  readonly obstacle: HyperSyncError | null;
}

/** Returns null unless the flags name a mechanism that the cluster does not run. */
export async function planMigration(
  remote: Remote,
  { mechanism: to, allowWeaker }: MigrationFlags,
  plan: UpgradePlan,
): Promise<PendingMigration | null> {
  if (to === undefined) return null;
  const { mechanism: from } = await remote.call('getMechanismInUse');
  if (from === to) return null;
  const isFirst = plan.migratesFirst === true;
  const preflight = plan.problems.length > 0 ? null : await preflightOf(remote, to, plan.isPending && !isFirst);
  const when = isFirst ? 'First, the' : plan.isPending ? 'Afterwards, the' : 'The';
  const lines = [plain(`${when} cluster migrates from ${from} to ${to}.`), ...(preflight ? lossLines(preflight) : [])];
  return { from, to, isFirst, lines, obstacle: preflight && obstacleOf(preflight, allowWeaker === true) };
}

/** @param mayBeAbsent Whether the mechanism may come only with the new tier, so that the nodes cannot check it yet. */
async function preflightOf(remote: Remote, mechanism: string, mayBeAbsent: boolean): Promise<MigrationPlan | null> {
  try {
    return await remote.call('planMigration', { body: { mechanism } });
  } catch (thrown) {
    const code = isHyperSyncError(thrown) ? thrown.code : null;
    if (mayBeAbsent && (code === codes.mechanismNotInTier || code === codes.mechanismNotInstalled)) return null;
    throw thrown;
  }
}

function obstacleOf({ possible, reason, kind }: MigrationPlan, allowWeaker: boolean): HyperSyncError | null {
  if (!possible) return new HyperSyncError(codes.migrationNotPossible, `The migration is not possible: ${reason}.`);
  if (kind !== 'consent' || allowWeaker) return null;
  return new HyperSyncError(codes.migrationNotPossible, 'The migration has losses. Nothing has changed.', {
    hint: 'Choose another mechanism, or accept the losses in the plan with --allow-weaker.',
  });
}

/** Migrates the cluster, and returns a sentence that says so. */
export async function migrate(context: Context, flags: MigrationFlags, { to }: PendingMigration): Promise<string> {
  const { allowWeaker } = flags;
  context.report.note(plain(`Migrating to ${to}.`));
  const change = { words: ['migrate', 'start'], flags: { to, allowWeaker } };
  const { epoch } = await changeEpoch(context, flags, change, 'startMigration', {
    body: { mechanism: to, allowWeaker },
  });
  return plain(`The cluster has migrated to ${to}, in epoch ${epoch}.`);
}
