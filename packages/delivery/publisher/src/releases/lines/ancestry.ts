/** @file Finds the releases that a release was made from. */
import { ancestorsOf, type Lineage } from '@hypersync/manifest';
import type { CatalogState } from '../../tree/catalog-state.ts';
import type { ReleaseRecord } from '../records.ts';

/** Returns the lineage that is published. A release without recorded parents follows the previous number. */
export function lineageOf({ releases = [] }: CatalogState): Lineage {
  const branches = releases.flatMap(({ number, parents = [] }) =>
    parents.every((parent) => parent === number - 1) ? [] : [[number, parents] as const],
  );
  const steps = releases.flatMap(({ number, step }) =>
    step === undefined ? [] : [{ release: number, install: step }],
  );
  return { parents: Object.fromEntries(branches), steps };
}

/** Lists a release and all that it descends from, oldest first. */
export function lineOf(state: CatalogState, release: number): readonly ReleaseRecord[] {
  const numbers = ancestorsOf(lineageOf(state), release);
  return (state.releases ?? []).filter(({ number }) => numbers.has(number));
}

/** Checks whether a release is `ancestor` or descends from it. */
export function descendsFrom(state: CatalogState, release: number, ancestor: number): boolean {
  return ancestorsOf(lineageOf(state), release).has(ancestor);
}

/** Returns the newest release that both are known to descend from. It does not guess unrecorded parents. */
export function commonAncestor({ releases = [] }: CatalogState, a: number, b: number): ReleaseRecord | null {
  const parents = Object.fromEntries(releases.map((record) => [record.number, record.parents ?? []]));
  const [ofA, ofB] = [ancestorsOf({ parents, steps: [] }, a), ancestorsOf({ parents, steps: [] }, b)];
  return releases.findLast(({ number }) => ofA.has(number) && ofB.has(number)) ?? null;
}

export function versionIn({ packages }: Pick<ReleaseRecord, 'packages'>, name: string): string | undefined {
  return packages[name]?.[0];
}

/** Returns the number of the first release that has a version, or infinity if none has. */
export function firstReleaseOf({ releases = [] }: CatalogState, name: string, version: string): number {
  return releases.find((record) => versionIn(record, name) === version)?.number ?? Infinity;
}

/** Counts the leading numbers that two versions share: 1 for the major version, and 2 for the minor one too. */
export function sharedNumbers(a: string, b: string): number {
  const [left, right] = [a.split('.'), b.split('.')];
  if (left[0] !== right[0]) return 0;
  return left[1] === right[1] ? 2 : 1;
}
