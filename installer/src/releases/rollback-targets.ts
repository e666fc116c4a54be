import type { LockFile } from '@hypersync/manifest';
import type { InstallationContext } from '../context.ts';
import { contentsOf, findLock } from './generation.ts';
import { readHistory } from './history.ts';

/** A generation to which a rollback could return. */
export interface RollbackTarget {
  readonly id: number;
  readonly lock: LockFile;
  /** Identifies the contents and mechanisms that the generation runs. It is null if the generation is damaged. */
  readonly runs: string | null;
}

/**
 * Lists the generations that a rollback tries, in order: the earlier ones that ran something else than the active one,
 * unless they failed or the host has gone back from them.
 */
export function rollbackTargets(context: InstallationContext): readonly RollbackTarget[] {
  const { current, generations } = context.store.state();
  const { declined, abandoned } = readHistory(context);
  const activeLock = findLock(context);
  const active = activeLock && identify(activeLock, contentsOf(context, activeLock));
  return generations.toReversed().flatMap(({ id, healthy, lock }) => {
    if (!healthy || lock === null || id >= (current ?? Infinity) || abandoned.includes(id)) return [];
    const contents = contentsOf(context, lock);
    const runs = identify(lock, contents);
    const isExcluded = runs !== null && (runs === active || declined.some((one) => one.contents === contents));
    return isExcluded ? [] : [{ id, lock, runs }];
  });
}

/**
 * Combines a release's content digest with the installed mechanisms, because a generation omits recalled ones. Returns
 * null if the digest is not known.
 */
function identify({ plugins }: LockFile, contents: string | null): string | null {
  return contents && [contents, ...Object.keys(plugins).sort()].join(' ');
}
