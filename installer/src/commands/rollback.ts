import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { tierName } from '@hypersync/manifest';
import type { StoreState, VerifiedGeneration } from '@hypersync/store';
import { testOrGoBack } from '../apply.ts';
import { anchorOf, checkInterrupted, type Context } from '../context.ts';
import { verifyGeneration } from './verify.ts';

/** To the generation before, or to any other; verified first, tested after. Never a question of licenses. */
export async function rollback(context: Context, to: number | null): Promise<number> {
  const { store, settings, report } = context;
  anchorOf(context);
  const targetsIn = (state: StoreState): Targets =>
    to === null ? earlierIn(state, settings.root) : [requireGeneration(state, settings.root, to)];
  // Asked once without the lock: a root that holds nothing must not be made into an installation.
  targetsIn(store.state());
  return store.write(
    'rollback',
    async (session) => {
      const before = session.state;
      const verified = await verifyFirst(context, targetsIn(before));
      const target = verified.id;
      checkInterrupted(context);
      const changed = before.current !== target;
      if (changed) await session.switchTo(target);
      const { entry } = verified.manifest.runtime;
      const selfTest = await testOrGoBack(context, session, { generation: target, previous: before.current, entry });
      const { tier, manifest } = verified.lock;
      const { release } = manifest;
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
        },
        `Generation ${target} (${tierName(tier)} release ${release}) is ${changed ? 'in place again' : 'in place already'}; its self-test passed.`,
      );
      return 0;
    },
    { waitMs: settings.waitMs },
  );
}

/** At least one, the most wanted first. */
type Targets = readonly [number, ...number[]];

/** The first that may still be loaded: a recall or damage since must not bar the way to what lies behind it. */
async function verifyFirst(context: Context, [target, next, ...others]: Targets): Promise<VerifiedGeneration> {
  const { report } = context;
  report.progress({ event: 'phase', phase: 'verify', message: `Verifying generation ${target}` });
  try {
    return await verifyGeneration(context, target);
  } catch (thrown) {
    const isRefused = isHyperSyncError(thrown) && (thrown.exitCode === 80 || thrown.exitCode === 81);
    if (!isRefused || next === undefined) throw thrown;
    report.progress({ event: 'warning', message: `generation ${target} is passed by: ${thrown.message}` });
    return verifyFirst(context, [next, ...others]);
  }
}

function requireGeneration({ generations }: StoreState, root: string, id: number): number {
  if (generations.some((generation) => generation.id === id)) return id;
  throw new HyperSyncError(codes.generationNotFound, `There is no generation ${id} in ${root}.`);
}

/** Those below the current one that are not known to be broken, the newest first. */
function earlierIn({ current, generations }: StoreState, root: string): Targets {
  if (generations.length === 0) throw new HyperSyncError(codes.notInstalled, `There is no installation in ${root}.`);
  const [newest, ...others] = generations
    .filter(({ id, healthy, lock }) => healthy && lock !== null && (current === null || id < current))
    .map(({ id }) => id)
    .toReversed();
  if (newest !== undefined) return [newest, ...others];
  throw new HyperSyncError(
    codes.noRollbackTarget,
    `No generation in ${root} is older than ${current ?? 'the current one'} and healthy.`,
  );
}
