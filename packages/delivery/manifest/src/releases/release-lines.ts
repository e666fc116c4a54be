/**
 * @file Release lines, and the releases that hosts must pass through. A release line is a release and the bases that it
 * descends from. Release numbers do not show descent, because a hotfix of an old release line has a higher number than
 * the releases of newer ones.
 */
import { isObject } from '@hypersync/base/shape';

/**
 * The custom field of a tier's TUF role that holds the {@link ReleaseLines}. Its name is signed, and so cannot change.
 */
export const RELEASE_LINES_FIELD = 'lineage';

/** A release that hosts must run before any release that descends from it. */
export interface RequiredStep {
  readonly release: number;
  /** The release that a host installs for this step: `release`, or its successor after a recall or a hotfix. */
  readonly install: number;
}

/** The ancestry of all of a vendor's releases, and the required steps among them. */
export interface ReleaseLines {
  /** The parents of each release, by number. A release that is not listed has the previous number as its parent. */
  readonly parents: Readonly<Record<string, readonly number[]>>;
  /** Oldest first. */
  readonly steps: readonly RequiredStep[];
}

/** The ancestry of a vendor whose releases each follow the previous one, with no required steps. */
export const SINGLE_RELEASE_LINE: ReleaseLines = { parents: {}, steps: [] };

/** Checks the shape of the signed field, and that every parent is older than its child. Unknown fields are allowed. */
export function isReleaseLines(value: unknown): value is ReleaseLines {
  if (!isObject(value)) return false;
  const { parents, steps } = value;
  if (!isObject(parents) || !Array.isArray(steps)) return false;
  const isRelease = (number: unknown): number is number => Number.isSafeInteger(number) && Number(number) > 0;
  const hasOlderParents = ([child, listed]: [string, unknown]): boolean =>
    Array.isArray(listed) && listed.every((parent) => isRelease(parent) && parent < Number(child));
  return (
    Object.entries(parents).every(hasOlderParents) &&
    steps.every((step) => isObject(step) && isRelease(step['release']) && isRelease(step['install']))
  );
}

/**
 * Returns a release and all releases that it descends from. After a vendor has recovered a lost tree, the result may
 * include numbers that no release has.
 */
export function ancestorsOf({ parents }: ReleaseLines, release: number): ReadonlySet<number> {
  const found = new Set([release]);
  // The iteration also visits the numbers that are added during it.
  for (const number of found) {
    for (const parent of parents[number] ?? (number > 1 ? [number - 1] : [])) found.add(parent);
  }
  return found;
}

/** Lists the releases that a move from `installed` to `target` skips, oldest first. */
export function skippedReleases(releaseLines: ReleaseLines, installed: number, target: number): readonly number[] {
  const passed = ancestorsOf(releaseLines, installed);
  return [...ancestorsOf(releaseLines, target)]
    .filter((number) => number !== target && !passed.has(number))
    .sort((a, b) => a - b);
}

/** Lists the steps that a host must take between `installed` and `target`, in order. */
export function requiredSteps(releaseLines: ReleaseLines, installed: number, target: number): readonly RequiredStep[] {
  if (releaseLines.steps.length === 0) return [];
  const skipped = new Set(skippedReleases(releaseLines, installed, target));
  // A target that is itself a corrected form of a step fulfills that step.
  return releaseLines.steps.filter(
    ({ release, install }) => skipped.has(release) && !ancestorsOf(releaseLines, install).has(target),
  );
}

/** Lists the steps that a host undoes by going from `installed` back to `target`. */
export function undoneSteps(releaseLines: ReleaseLines, installed: number, target: number): readonly RequiredStep[] {
  if (releaseLines.steps.length === 0) return [];
  const [passed, kept] = [ancestorsOf(releaseLines, installed), ancestorsOf(releaseLines, target)];
  return releaseLines.steps.filter(({ release }) => passed.has(release) && !kept.has(release));
}
