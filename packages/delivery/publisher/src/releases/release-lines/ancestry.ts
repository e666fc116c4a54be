/** @file Finds the releases that a release was made from. */
import { ancestorsOf, type ReleaseLines } from '@hypersync/manifest';
import type { CatalogState } from '../../tree/catalog-state.ts';
import type { ReleaseRecord } from '../records.ts';

/**
 * Returns the ancestry and the required steps that the tiers' roles publish. A release without recorded parents follows
 * the previous number.
 */
export function releaseLinesOf({ releases = [] }: CatalogState): ReleaseLines {
  const branches = releases.flatMap(({ number, parents = [] }) =>
    parents.every((parent) => parent === number - 1) ? [] : [[number, parents] as const],
  );
  const steps = releases.flatMap(({ number, step }) =>
    step === undefined ? [] : [{ release: number, install: step }],
  );
  return { parents: Object.fromEntries(branches), steps };
}

/** Lists the release line of a release, oldest first: the release itself and all releases that it descends from. */
export function ancestryOf(state: CatalogState, release: number): readonly ReleaseRecord[] {
  const numbers = ancestorsOf(releaseLinesOf(state), release);
  return (state.releases ?? []).filter(({ number }) => numbers.has(number));
}

/** Checks whether a release is `ancestor` or descends from it. */
export function descendsFrom(state: CatalogState, release: number, ancestor: number): boolean {
  return ancestorsOf(releaseLinesOf(state), release).has(ancestor);
}

/** Returns the newest release that both are known to descend from. It does not guess unrecorded parents. */
export function commonAncestor({ releases = [] }: CatalogState, a: number, b: number): ReleaseRecord | null {
  const parents = Object.fromEntries(releases.map((record) => [record.number, record.parents ?? []]));
  const [ofA, ofB] = [ancestorsOf({ parents, steps: [] }, a), ancestorsOf({ parents, steps: [] }, b)];
  return releases.findLast(({ number }) => ofA.has(number) && ofB.has(number)) ?? null;
}

/** Returns a package's version in a release, or undefined if the release lacks the package. */
export function versionIn({ packages }: Pick<ReleaseRecord, 'packages'>, name: string): string | undefined {
  return packages[name]?.[0];
}

/** Whether any release has this version of a package. */
export function isReleased({ releases = [] }: CatalogState, name: string, version: string): boolean {
  return releases.some((record) => versionIn(record, name) === version);
}

/** Orders versions by age: returns the number of a version's first release. An unreleased version sorts last. */
export function firstReleaseOf({ releases = [] }: CatalogState, name: string, version: string): number {
  return releases.find((record) => versionIn(record, name) === version)?.number ?? Infinity;
}

/** Counts the leading numbers that two versions share: 1 for the major version, and 2 for the minor one too. */
export function commonVersionParts(a: string, b: string): number {
  const [left, right] = [a.split('.'), b.split('.')];
  if (left[0] !== right[0]) return 0;
  return left[1] === right[1] ? 2 : 1;
}
