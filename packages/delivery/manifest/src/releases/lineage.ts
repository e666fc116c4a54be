/**
 * @file Which releases each release was made from, and which ones hosts must pass through. Numbers cannot tell: the
 * hotfix of an old line has a higher number than the releases of the newer lines.
 */
import { isObject } from '@hypersync/base/shape';

/** The custom field of a tier's TUF role that holds the lineage. Released installers ignore it. */
export const LINEAGE_FIELD = 'lineage';

/** A release that hosts must run before any release that descends from it. */
export interface RequiredStep {
  readonly release: number;
  /** The release that a host installs for this step: `release`, or its successor after a recall or a hotfix. */
  readonly install: number;
}

export interface Lineage {
  /** The parents of each release, by number. A release that is not listed has the previous number as its parent. */
  readonly parents: Readonly<Record<string, readonly number[]>>;
  /** Oldest first. */
  readonly steps: readonly RequiredStep[];
}

/** The lineage of a vendor who has one line and no required steps. */
export const SINGLE_LINE: Lineage = { parents: {}, steps: [] };

/** Checks the shape of a lineage, and that every parent is older than its child. It allows unknown fields. */
export function isLineage(value: unknown): value is Lineage {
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

/** Returns a release and all that it descends from. After a recovery, some of the numbers may be unused. */
export function ancestorsOf({ parents }: Lineage, release: number): ReadonlySet<number> {
  const found = new Set([release]);
  // The iteration also visits the numbers that are added during it.
  for (const number of found) {
    for (const parent of parents[number] ?? (number > 1 ? [number - 1] : [])) found.add(parent);
  }
  return found;
}

/** Lists the releases that a move from `installed` to `target` skips, oldest first. */
export function skippedReleases(lineage: Lineage, installed: number, target: number): readonly number[] {
  const passed = ancestorsOf(lineage, installed);
  return [...ancestorsOf(lineage, target)]
    .filter((number) => number !== target && !passed.has(number))
    .sort((a, b) => a - b);
}

/** Lists the steps that a host must take between `installed` and `target`, in order. */
export function requiredSteps(lineage: Lineage, installed: number, target: number): readonly RequiredStep[] {
  if (lineage.steps.length === 0) return [];
  const skipped = new Set(skippedReleases(lineage, installed, target));
  // A target that is itself a corrected form of a step fulfills that step.
  return lineage.steps.filter(
    ({ release, install }) => skipped.has(release) && !ancestorsOf(lineage, install).has(target),
  );
}

/** Lists the steps that `installed` has passed and `target` has not, so that a move between them goes back across. */
export function undoneSteps(lineage: Lineage, installed: number, target: number): readonly RequiredStep[] {
  if (lineage.steps.length === 0) return [];
  const [passed, kept] = [ancestorsOf(lineage, installed), ancestorsOf(lineage, target)];
  return lineage.steps.filter(({ release }) => passed.has(release) && !kept.has(release));
}
