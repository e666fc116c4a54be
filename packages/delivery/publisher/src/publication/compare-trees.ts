/** @file Compares the tree before and after a change. The comparison is of the manifests that are signed. */
import { isDeepStrictEqual } from 'node:util';
import { STABLE, TIERS, type Catalog, type TierManifest } from '@hypersync/manifest';
import { mistypedChannels } from '../releases/channel-names.ts';
import { readManifests, type Draft } from '../releases/draft.ts';
import { findChannel, channelStatus, requireRelease, stableRelease } from '../releases/history.ts';
import { channelWarnings } from '../releases/release-lines/channel-warnings.ts';
import { changedArtifacts, isYanked, type CatalogState } from '../tree/catalog-state.ts';
import { tierContents } from '../tree/tier-contents.ts';
import { manifestDifferences, otherChanges } from './differences.ts';
import type { ChannelOutlook, PublicationPlan, TierOutlook } from './publication-plan.ts';

/**
 * Describes what a change does to the releases, tiers and channels.
 * @param catalog Tells which packages each tier lacks. A function is called only if some tier is not published.
 */
export function planPublication(before: Draft, after: Draft, catalog: Catalog | (() => Catalog)): PublicationPlan {
  const [from, to] = [stableRelease(before.state), stableRelease(after.state)];
  const published = compareReleases(before, from?.number ?? null, after, to?.number ?? null);
  const isNeeded = typeof catalog !== 'function' || published.length < TIERS.length;
  const contents = isNeeded ? tierContents(after.state, typeof catalog === 'function' ? catalog() : catalog) : [];
  const tiers = TIERS.flatMap((id): TierOutlook[] => {
    const content = contents.find(({ tier }) => tier.id === id);
    const outlook = published.find(({ tier }) => tier === id);
    if (outlook !== undefined) return [{ ...outlook, missing: content?.missing ?? [] }];
    if (content === undefined) return [];
    return [{ tier: id, title: content.tier.title, status: 'unclaimed', missing: content.missing, packages: [] }];
  });
  const names = new Set([before, after].flatMap(({ state }) => Object.keys(state.channels ?? {})));
  const added = changedArtifacts(before.state, after.state)
    .filter(({ old }) => old === undefined)
    .map(({ artifact: { entry } }) => `${entry.name}@${entry.version}`);
  const warnings = [
    ...channelWarnings(before, after),
    ...(after.warnings ?? []),
    ...mistypedChannels(before.state, after.state),
  ];
  return {
    release: { from: before.state.release, to: after.state.release },
    added: added.sort(),
    tiers,
    channels: [...names].sort().flatMap((name) => channelOutlook(before, after, name)),
    details: otherChanges(before.state, after.state),
    ...(warnings.length > 0 && { warnings }),
  };
}

function channelOutlook(before: Draft, after: Draft, channel: string): readonly ChannelOutlook[] {
  const [from = null, to = null] = [before, after].map(({ state }) => {
    const record = findChannel(state, channel);
    return record && channelStatus(state, record);
  });
  if (isDeepStrictEqual(from, to)) return [];
  const start = from?.release ?? startOf(before.state, after.state, to?.release);
  if (to === null || start === undefined) return [{ channel, from, to, moves: [] }];
  const pairs: (readonly [number, number])[] = [[start, to.release]];
  const [was, is] = [from?.rollout?.release, to.rollout?.release];
  if (was !== undefined && was !== is) pairs.push([was, is ?? to.release]);
  else if (is !== undefined && to.rollout?.paused === false && start === to.release) pairs.push([to.release, is]);
  const moves = pairs
    .filter(([a, b]) => a !== b)
    .map(([a, b]) => ({
      from: a,
      to: b,
      tiers: compareReleases(after, a, after, b).filter(({ status }) => status !== 'unchanged'),
    }));
  return [{ channel, from, to, moves }];
}

/**
 * Returns the release with which to compare a new channel: the base of the channel's release if that release is new
 * too, and otherwise the release of `stable`.
 */
function startOf(before: CatalogState, after: CatalogState, release = 0): number | undefined {
  const base = release > before.release ? requireRelease(after, release).parents?.[0] : undefined;
  return base ?? findChannel(before, STABLE)?.release;
}

function compareReleases(before: Draft, from: number | null, after: Draft, to: number | null): readonly TierOutlook[] {
  const read = (draft: Draft, number: number | null): readonly TierManifest[] =>
    number === null ? [] : readManifests(draft, requireRelease(draft.state, number));
  const earlier = read(before, from);
  return compareManifests(after.state, earlier, from === to ? earlier : read(after, to));
}

/** Compares each tier of `to` with the same tier of `from`. */
export function compareManifests(
  state: CatalogState,
  from: readonly TierManifest[],
  to: readonly TierManifest[],
): readonly TierOutlook[] {
  return to.map((manifest) =>
    tierOutlook(
      state,
      from.find(({ tier }) => tier === manifest.tier),
      manifest,
    ),
  );
}

function tierOutlook(state: CatalogState, earlier: TierManifest | undefined, manifest: TierManifest): TierOutlook {
  const old = earlier === undefined ? [] : [earlier.runtime, ...earlier.plugins];
  const packages = [manifest.runtime, ...manifest.plugins].map(({ name, version }) => ({
    package: name,
    from: old.find((entry) => entry.name === name)?.version ?? null,
    to: version,
    withdrawn: isYanked(state, name, version),
  }));
  const details = earlier === undefined ? [] : manifestDifferences(earlier, manifest);
  const isChanged = details.length > 0 || packages.some(({ from, to }) => from !== to);
  const status = isChanged ? 'changed' : 'unchanged';
  return {
    tier: manifest.tier,
    title: manifest.title,
    status: earlier === undefined ? 'new' : status,
    missing: [],
    packages,
    ...(details.length > 0 && { details }),
  };
}
