import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { contentDigest, tierName } from '@hypersync/manifest';
import type { StoreState, VerifiedGeneration } from '@hypersync/store';
import { selfTestOrRollBack } from '../activation/apply.ts';
import type { SelfTestReport } from '../activation/self-test.ts';
import { anchorOf, checkInterrupted, type Context } from '../context.ts';
import { rollbackWarnings } from '../diagnosis/after-rollback.ts';
import { warnIfUnlicensed } from '../diagnosis/saved-license.ts';
import { activeManifest } from '../installed.ts';
import { refuseStranding } from '../nodes/stranding.ts';
import { featureVersionWarning } from '../planning/runtime-downgrade.ts';
import { afterRollback, intactChoice, withChoice } from '../releases/choice.ts';
import { describeReturn } from '../releases/going-back.ts';
import { declineOf, readHistory, updateHistory, withoutContents } from '../releases/history.ts';
import { rollbackTargets } from '../releases/rollback-targets.ts';
import { verifyGeneration } from './verify.ts';

/**
 * `hyper-install rollback`: activates the last generation that ran something else, or generation `to`. The target is
 * verified before the switch and self-tested after it. No license is required.
 */
export async function rollback(context: Context, to: number | null): Promise<number> {
  const { store, settings, report } = context;
  anchorOf(context);
  const targetsIn = (state: StoreState): Targets =>
    to === null ? earlierIn(context, state) : [requireGeneration(state, settings.root, to)];
  // Check before locking, because taking the lock would create an installation in an empty root.
  targetsIn(store.state());
  return store.write(
    'rollback',
    async (session) => {
      const before = session.state;
      const verified = await verifyFirst(context, targetsIn(before));
      const target = verified.id;
      const active = before.generations.find(({ current }) => current)?.lock ?? null;
      await refuseStranding(context, { manifest: verified.manifest, mechanisms: Object.keys(verified.lock.plugins) });
      const warning = featureVersionWarning(activeManifest(context)?.runtime, verified.manifest.runtime);
      const risks = [...(warning === null ? [] : [warning]), ...(await describeReturn(context, active, verified.lock))];
      for (const message of risks) report.progress({ event: 'warning', message });
      checkInterrupted(context);
      const changed = before.current !== target;
      const { tier, manifest } = verified.lock;
      const { release } = manifest;
      const { entry } = verified.manifest.runtime;
      const activate = async (): Promise<SelfTestReport> => {
        if (changed) await session.switchTo(target);
        return selfTestOrRollBack(context, session, { generation: target, previous: before.current, entry });
      };
      // A damaged choice must not block a rollback. It stays as it is, so that the next upgrade asks for a new one.
      const saved = intactChoice(context);
      const contents = contentDigest(verified.manifest);
      const left = active !== null && active.generation > target ? declineOf(context, active, verified.lock) : null;
      const from = left !== null && left.contents !== contents && active?.tier === tier ? left.release : null;
      const declined = withoutContents(saved?.declined ?? [], readHistory(context).declined, contents);
      const choice = saved && afterRollback({ ...saved, declined }, { from, to: release });
      const selfTest = await (choice === null ? activate() : withChoice(context, choice, activate));
      const abandoned = before.generations.map(({ id }) => id).filter((id) => id > target);
      await updateHistory(context, { declined: left === null ? [] : [left], abandoned });
      if (choice !== null && from !== null && from !== release) {
        const message =
          choice.pin === null
            ? `upgrade will not offer release ${from} again`
            : `this host now stays on release ${release}`;
        report.progress({ event: 'note', message: `note: ${message}` });
      }
      // The switch has happened, so metadata that cannot be read must not fail the command.
      const warnings = await rollbackWarnings(context, verified.lock, choice).catch((thrown: unknown) => [
        errorFrom(thrown).message,
      ]);
      for (const message of warnings) report.progress({ event: 'warning', message });
      await warnIfUnlicensed(context, tier);
      report.result(
        {
          schemaVersion: 1,
          kind: 'rollback',
          changed,
          generation: target,
          previous: before.current,
          tier,
          release,
          selfTest,
          warnings: [...risks, ...warnings],
        },
        `Generation ${target} (${tierName(tier)} release ${release}) is ${changed ? 'active again' : 'already active'}; its self-test passed.`,
      );
      return 0;
    },
    { waitMs: settings.waitMs },
  );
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
    const isRefused = isHyperSyncError(thrown) && (thrown.exitCode === 80 || thrown.exitCode === 81);
    if (!isRefused || next === undefined) throw thrown;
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
