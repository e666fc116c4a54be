/** @file Finds the required releases that hosts could skip after a change of their channel. */
import { compareVersions, type CatalogState } from '../../tree/catalog-state.ts';
import { requireRelease } from '../history.ts';
import type { ReleaseRecord } from '../records.ts';
import { descendsFrom, versionIn } from './ancestry.ts';

/**
 * Lists the required steps that hosts would skip if a channel went from `current` to `next`. A step is skipped if
 * `next` does not descend from it, although `next` has a higher version of a package that the step upgraded, or
 * advances from a release that has passed the step. Going back to a release before a step does not skip that step.
 */
export function bypassedSteps(
  state: CatalogState,
  current: ReleaseRecord,
  next: ReleaseRecord,
): readonly ReleaseRecord[] {
  const names = Object.keys(next.packages);
  return (state.releases ?? []).filter((step) => {
    if (step.step === undefined || descendsFrom(state, next.number, step.number)) return false;
    const passed = names.filter((name) => isBroughtBy(state, step, name) && isHigher(next, step, name));
    if (!descendsFrom(state, current.number, step.number)) return passed.some((name) => isHigher(step, current, name));
    return passed.length > 0 || names.some((name) => isHigher(next, current, name));
  });
}

function isBroughtBy(state: CatalogState, step: ReleaseRecord, name: string): boolean {
  const [base] = step.parents ?? [];
  return base === undefined || isHigher(step, requireRelease(state, base), name);
}

function isHigher(a: ReleaseRecord, b: ReleaseRecord, name: string): boolean {
  const [own, other] = [versionIn(a, name), versionIn(b, name)];
  return own !== undefined && other !== undefined && compareVersions(own, other) > 0;
}
