import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { type WriteSession } from '@hypersync/store';
import { contentDigest, tierName } from '@hypersync/manifest';
import type { StoreState, VerifiedGeneration } from '@hypersync/store';
import { isUnusableGeneration } from '../error-kinds.ts';
import { selfTestOrRollBack } from '../activation/apply.ts';
import type { SelfTestReport } from '../activation/self-test.ts';
import { anchorOf, checkInterrupted, type Context } from '../context.ts';
import { rollbackWarnings } from '../diagnosis/after-rollback.ts';
import { warnIfUnlicensed } from '../diagnosis/saved-license.ts';
import { activeManifest } from '../installed.ts';
import { refuseStranding } from '../nodes/stranding.ts';
import { featureVersionWarning } from '../planning/runtime-downgrade.ts';
import { afterRollback, intactChoice, isSaved, type Choice, withChoice } from '../releases/choice.ts';
import { describeReturn } from '../releases/going-back.ts';
import { declineOf, readHistory, updateHistory, withoutContents } from '../releases/history.ts';
import { rollbackTargets } from '../releases/rollback-targets.ts';
import { verifyGeneration } from './verify.ts';

/**
 * `hyper-install rollback`: activates the last generation that ran something else, or generation `to`. The target is
 * verified before the switch and self-tested after it. No license is required.
 */
export async function rollback(context: Context, to: number | null, yes: boolean): Promise<number> {
  const { store, settings, report } = context;
  anchorOf(context);
  const targetsIn = (state: StoreState): Targets =>
    to === null ? earlierIn(context, state) : [requireGeneration(state, settings.root, to)];
  // Check before locking, because taking the lock would create an installation in an empty root.
  targetsIn(store.state());
  const rollBack = async (session: WriteSession): Promise<number> => {
    const before = session.state;
    const target = await verifyFirst(context, targetsIn(before));
    const risks = await checkRisks(context, before, target, yes);
    checkInterrupted(context);
    const { selfTest, choice, isChoiceKept } = await switchBack(context, session, before, target);
    // The switch has happened, so metadata that cannot be read must not fail the command.
    const warnings = await rollbackWarnings(context, target.lock, choice).catch((thrown: unknown) => [
      errorFrom(thrown).message,
    ]);
    for (const message of warnings) report.progress({ event: 'warning', message });
    const { tier, manifest } = target.lock;
    await warnIfUnlicensed(context, tier);
    const isSwitched = before.current !== target.id;
    const changed = isSwitched || !isChoiceKept;
    report.result(
      {
        schemaVersion: 1,
        kind: 'rollback',
        changed,
        generation: target.id,
        previous: before.current,
        tier,
        release: manifest.release,
        selfTest,
        warnings: [...risks, ...warnings],
      },
      `Generation ${target.id} (${tierName(tier)} release ${manifest.release}) is ${isSwitched ? 'active again' : 'already active'}${selfTest === null ? '' : '; its self-test passed'}.`,
    );
    return 0;
  };
  return store.write('rollback', rollBack, { waitMs: settings.waitMs });
}

const activeLockIn = ({ generations }: StoreState) => generations.find(({ current }) => current)?.lock ?? null;

/**
 * Refuses a target with which a node of this host could not start, and one before a required step unless `yes`
 * consents. Prints and returns warnings about the remaining risks.
 */
async function checkRisks(
  context: Context,
  before: StoreState,
  { manifest, lock }: VerifiedGeneration,
  yes: boolean,
): Promise<readonly string[]> {
  await refuseStranding(context, { manifest, mechanisms: Object.keys(lock.plugins) });
  const warning = featureVersionWarning(activeManifest(context)?.runtime, manifest.runtime);
  const { warnings, crossed } = await describeReturn(context, activeLockIn(before), lock);
  if (crossed.length > 0 && !yes)
    throw new HyperSyncError(codes.confirmationRequired, `${crossed.join(' ')} Nothing was changed.`, {
      hint: 'If it can, run the command again with --yes.',
    });
  const risks = [...(warning === null ? [] : [warning]), ...warnings];
  for (const message of risks) context.report.progress({ event: 'warning', message });
  return risks;
}

/** Activates and self-tests the target, and declines the release that the host leaves. */
async function switchBack(
  context: Context,
  session: WriteSession,
  before: StoreState,
  { id: target, lock, manifest }: VerifiedGeneration,
): Promise<{
  readonly selfTest: SelfTestReport | null;
  readonly choice: Choice | null;
  readonly isChoiceKept: boolean;
}> {
  const active = activeLockIn(before);
  const { release } = lock.manifest;
  const activate = async (): Promise<SelfTestReport | null> => {
    if (before.current !== target) await session.switchTo(target);
    const { entry } = manifest.runtime;
    return selfTestOrRollBack(context, session, { generation: target, previous: before.current, entry });
  };
  // A damaged choice must not block a rollback. It stays as it is, so that the next upgrade asks for a new one.
  const saved = intactChoice(context);
  const contents = contentDigest(manifest);
  const left = active !== null && active.generation > target ? declineOf(context, active, lock) : null;
  const from = left !== null && left.contents !== contents && active?.tier === lock.tier ? left.release : null;
  const declined = withoutContents(saved?.declined ?? [], readHistory(context).declined, contents);
  const choice = saved && afterRollback({ ...saved, declined }, { from, to: release });
  const isChoiceKept = choice === null || isSaved(context, choice);
  const selfTest = await (choice === null ? activate() : withChoice(context, choice, activate));
  const abandoned = before.generations.map(({ id }) => id).filter((id) => id > target);
  await updateHistory(context, { declined: left === null ? [] : [left], abandoned });
  if (choice !== null && from !== null && from !== release) {
    const message =
      choice.pin === null
        ? `upgrade will not offer release ${from} again`
        : `this host now stays on release ${release}`;
    context.report.progress({ event: 'note', message: `note: ${message}` });
  }
  return { selfTest, choice, isChoiceKept };
}

/** Candidate generations, in order of preference. */
type Targets = readonly [number, ...number[]];

/** Returns the first candidate that verifies, so that a quarantined or damaged generation does not block older ones. */
async function verifyFirst(context: Context, [target, next, ...others]: Targets): Promise<VerifiedGeneration> {
  const { report } = context;
  report.progress({ event: 'phase', phase: 'verify', message: `Verifying generation ${target}` });
  try {
    return await verifyGeneration(context, target);
  } catch (thrown) {
    if (!isUnusableGeneration(thrown) || next === undefined) throw thrown;
    report.progress({ event: 'warning', message: `skipping generation ${target}: ${thrown.message}` });
    return verifyFirst(context, [next, ...others]);
  }
}

function requireGeneration({ generations }: StoreState, root: string, id: number): number {
  if (generations.some((generation) => generation.id === id)) return id;
  throw new HyperSyncError(codes.generationNotFound, `There is no generation ${id} in ${root}.`);
}

function earlierIn(context: Context, { current, generations }: StoreState): Targets {
  const { root } = context.settings;
  if (generations.length === 0) throw new HyperSyncError(codes.notInstalled, `There is no installation in ${root}.`);
  const [newest, ...others] = rollbackTargets(context).map(({ id }) => id);
  if (newest !== undefined) return [newest, ...others];
  throw new HyperSyncError(
    codes.noRollbackTarget,
    `${root} has no healthy generation older than ${current ?? 'the current one'} that ran something different and was not rolled back.`,
  );
}
