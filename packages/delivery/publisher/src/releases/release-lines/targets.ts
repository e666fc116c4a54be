/** @file Decides which releases a publication of named packages builds on, and which version each of them gets. */
import { releaseLabel, STABLE } from '@hypersync/manifest';
import { compareVersions, isYanked, type CatalogState } from '../../tree/catalog-state.ts';
import { findChannel, refusal, requireCorrected, requireRelease, stableNumber } from '../history.ts';
import type { ReleaseRecord } from '../records.ts';
import { commonVersionParts, versionIn } from './ancestry.ts';

/** The `--channel` and `--from` flags of a publication. */
export interface Destination {
  readonly channel?: string | undefined;
  /** The name or number of the base. */
  readonly from?: string | undefined;
}

/** A release to build on, and what will point to its successor. */
export interface Target {
  readonly base: ReleaseRecord;
  readonly pointer: 'channel' | 'rollout' | 'none';
}

/**
 * Lists the targets, the channel's own release first. An open rollout has two sides, the channel's release and the
 * rollout's release. Without `from`, both are targets.
 * @throws HS-1790 if `from` does not exist, or HS-1791 if it is neither side of the channel's rollout.
 */
export function targetsOf(state: CatalogState, { channel, from }: Destination): readonly Target[] {
  const { release, rollout } = findChannel(state, channel ?? STABLE) ?? { release: stableNumber(state), rollout: null };
  const sides: Target[] = [{ base: requireRelease(state, release), pointer: 'channel' }];
  if (rollout !== null) sides.push({ base: requireRelease(state, rollout.release), pointer: 'rollout' });
  if (from === undefined) return sides;
  const base = requireCorrected(state, from);
  const original = ({ copyOf, number }: ReleaseRecord): number => copyOf ?? number;
  const side = sides.find((one) => one.base === base) ?? sides.find((one) => original(one.base) === original(base));
  if (side !== undefined) return [side];
  if (rollout?.earlier.includes(base.number) === true) return sides.slice(1);
  // The corrections of a required release build on each other.
  if (channel === undefined) return [{ base: requireRelease(state, base.step ?? base.number), pointer: 'none' }];
  if (rollout === null) return [{ base, pointer: 'channel' }];
  throw refusal(
    `${channel} has an open rollout, and release ${releaseLabel(base)} is on neither side of it.`,
    `Leave out --from to correct both sides, or pass --from ${release} or --from ${rollout.release}.`,
  );
}

/** The versions of one package that are offered to the targets. */
export interface Offer {
  readonly name: string;
  readonly versions: readonly string[];
  /** Whether the vendor has named the base, and so accepts a lower version than it has. */
  readonly allowsLower: boolean;
}

/** Returns the version that a target gets, or undefined if it keeps its own. */
export function versionFor(
  state: CatalogState,
  target: Target,
  targets: readonly Target[],
  { name, versions, allowsLower }: Offer,
): string | undefined {
  const own = versionIn(target.base, name);
  const other = versionIn((targets.find((one) => one !== target) ?? target).base, name);
  // A package that only the other side has is a part of what is being rolled out.
  if (own === undefined) return other === undefined ? versions.toSorted(compareVersions).at(-1) : undefined;
  const fitting = versions.filter((version) => {
    if (compareVersions(version, own) < 0) return allowsLower || (other === own && isYanked(state, name, own));
    // If the two sides have different versions, an offered version goes to the side with the highest version that is
    // not above it.
    return other === undefined || compareVersions(other, own) <= 0 || compareVersions(version, other) < 0;
  });
  const ofStable = versionIn(requireRelease(state, stableNumber(state)), name) ?? own;
  const isOlderReleaseLine = compareVersions(own, ofStable) < 0;
  const nearness = (version: string): number => (isOlderReleaseLine ? commonVersionParts(version, own) : 0);
  return fitting.sort((a, b) => nearness(a) - nearness(b) || compareVersions(a, b)).at(-1);
}
