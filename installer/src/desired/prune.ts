/** @file Decides which old generations stay, and removes the others. */
import { errorFrom, fromUtf8, LIMITS } from '@hypersync/base';
import { yankOf, type LockFile, type RevocationList } from '@hypersync/manifest';
import type { Collected, WriteSession } from '@hypersync/store';
import type { Context } from '../context.ts';
import { rollbackTargets } from '../releases/rollback-targets.ts';
import { size } from '../report.ts';
import { newestRevocations } from '../sources/revocations.ts';
import { generationsOfUpgrades } from '../updater/journal.ts';

/** Helm keeps this many revisions of a release by default. */
const CONTAINER_REVISIONS = 10;

/**
 * Removes old generations. It keeps the active one, those that a process uses or an unfinished upgrade needs, those in
 * `needed`, and `keep` others, of which the targets of rollbacks come first.
 */
export async function pruneGenerations(
  context: Context,
  session: WriteSession,
  keep: number,
  needed: readonly number[] = [],
): Promise<Collected> {
  const preferred = worthKeeping(context, await newestRevocations(context));
  return session.collectGarbage(keep, preferred, [...generationsOfUpgrades(context), ...needed]);
}

/** Whether there are more unused generations than the settings allow. */
function hasSurplus(context: Context): boolean {
  const { current, generations } = context.store.state();
  if (generations.length <= context.settings.keepGenerations + 1) return false;
  const needed = new Set([current, ...generationsOfUpgrades(context), ...generationsOfContainer(context)]);
  return (
    generations.filter(({ id }) => !needed.has(id) && !context.store.isInUse(id)).length >
    context.settings.keepGenerations
  );
}

/** Prunes after an installation or an upgrade. That has succeeded, so a failure is only a warning. */
export async function pruneSurplus(context: Context, session: WriteSession): Promise<void> {
  const { settings, report } = context;
  try {
    if (!hasSurplus(context)) return;
    const needed = generationsOfContainer(context);
    const { generations, bytes } = await pruneGenerations(context, session, settings.keepGenerations, needed);
    if (generations.length === 0) return;
    const which = `${generations.length === 1 ? 'generation' : 'generations'} ${generations.join(', ')}`;
    report.progress({ event: 'note', message: `Removed the old ${which}, freeing ${size(bytes)}.` });
  } catch (thrown) {
    report.progress({ event: 'warning', message: `could not remove old generations: ${errorFrom(thrown).message}` });
  }
}

/** Prunes for an updater, which must not take the lock from a command unless there is something to remove. */
export async function pruneWhenIdle(context: Context): Promise<void> {
  const { store } = context;
  if (hasSurplus(context) && !store.isLocked()) await store.write('gc', (session) => pruneSurplus(context, session));
}

/** Lists the generations of a container's latest revisions, which its `install.sh` records and returns to. */
function generationsOfContainer({ environment: { fs }, store }: Context): readonly number[] {
  const path = `${store.root}/container-revisions`;
  if (fs.stat(path)?.kind !== 'file') return [];
  const recorded = fromUtf8(fs.readFile(path, LIMITS.manifestBytes)).match(/^\d+(?=:)/gm) ?? [];
  return [...new Set(recorded.toReversed())].slice(0, CONTAINER_REVISIONS).map(Number);
}

/** Lists the generations that one rollback after another would activate. */
function worthKeeping(context: Context, revocations: RevocationList | null): readonly number[] {
  return rollbackTargets(context)
    .filter(({ lock, runs }) => runs !== null && quarantinedIn(lock, revocations).length === 0)
    .filter(({ runs }, index, all) => all.findIndex((other) => other.runs === runs) === index)
    .map(({ id }) => id);
}

/** Lists the packages in a generation that this host knows to be quarantined. They prevent it from loading. */
export function quarantinedIn(lock: LockFile | null, revocations: RevocationList | null): readonly string[] {
  if (lock === null || revocations === null) return [];
  return [lock.runtime, ...Object.values(lock.plugins)]
    .filter(({ name, version }) => yankOf(revocations, name, version)?.level === 'quarantine')
    .map(({ name, version }) => `${name} ${version}`);
}
