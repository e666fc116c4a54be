/** @file Makes a channel's next release from the versions that the channel may contain. */
import { codes, HyperSyncError } from '@hypersync/base';
import { releaseLabel, STABLE, type Catalog } from '@hypersync/manifest';
import { bestVersion, isInChannel, type PublishedArtifact } from '../tree/catalog-state.ts';
import { RUNTIME, tierContents } from '../tree/tier-contents.ts';
import { withChannelAt } from './advance-channel.ts';
import { newestRelease, readLineup, tiersOf, withRelease, type Draft } from './draft.ts';
import { findChannel, requireRelease, stableNumber, stableRelease } from './history.ts';
import { checkedLabels, hasLabels, requireUnusedName, type GivenLabels } from './labels.ts';
import { descendsFrom } from './release-lines/ancestry.ts';
import { guardFixes, guardFormerHosts } from './release-lines/guard-fixes.ts';
import { isSameLineup, tierFacts, type Lineup, type PlacedPlugin, type TierFacts } from './lineup.ts';
import type { Placement } from './placement.ts';
import { checkSettings } from './settings-check.ts';

/** The channel that gets a new release, and the catalog from which the release is made. */
export interface NextRelease extends GivenLabels {
  readonly channel: string;
  /** See `ChannelRequest.dropFixes`. */
  readonly dropFixes?: boolean | undefined;
  /**
   * The catalog decides which tiers are complete, and gives the limits of a tier that is published for the first time.
   */
  readonly catalog: Catalog;
  /**
   * If set, the catalog's limits replace the published limits, and these entries replace the plugins' released entries.
   */
  readonly entries?: {
    readonly ownTiers: boolean;
    /** Returns null for a plugin that is in no tier, and undefined for one that keeps its entry. */
    placementOf(artifact: PublishedArtifact): Placement | null | undefined;
  };
}

/**
 * Adds a release to a channel, unless the channel already has one with these contents and labels.
 * @throws HS-1791 if the name is taken or a rollout is open, HS-1792 if a plugin rejects its settings, or HS-1793
 * if the channel would lose a fix.
 */
export function withNextRelease(draft: Draft, request: NextRelease): Draft {
  const { state } = draft;
  const channel = findChannel(state, request.channel);
  const current = channel === null ? stableRelease(state) : requireRelease(state, channel.release);
  if (current === null && request.channel !== STABLE) {
    throw new HyperSyncError(
      codes.releaseRefused,
      `The first release must go to ${STABLE}, from which other channels start.`,
      { hint: 'Publish without --channel first.' },
    );
  }
  const labels = checkedLabels(request);
  const base = current && readLineup(draft, current);
  const lineup = nextLineup(draft, request, base);
  if (lineup === null) return draft;
  const move = { channel: request.channel, hasConsent: request.dropFixes === true };
  if (current !== null && base !== null && isSameLineup(lineup, base) && hasLabels(current, labels)) {
    if (channel !== null) return draft;
    return withChannelAt(guardFormerHosts(draft, { ...move, record: current }), request.channel, current);
  }
  if (channel?.rollout != null) {
    const rolling = releaseLabel(requireRelease(state, channel.rollout.release));
    throw new HyperSyncError(
      codes.releaseRefused,
      `Release ${rolling} is being rolled out to ${request.channel}, so the channel takes only named packages.`,
      {
        hint: `Name the packages of a hotfix, which reaches both sides of the rollout. Otherwise, publish to another channel, or complete or abort the rollout first.`,
      },
    );
  }
  requireUnusedName(state, labels.name, request.channel);
  checkSettings(draft, lineup, base);
  // Another channel's release also takes the versions of stable.
  const stable = stableNumber(state);
  const parents =
    current === null ? [] : [current.number, ...(descendsFrom(state, current.number, stable) ? [] : [stable])];
  const next = withRelease(draft, lineup, { ...labels, parents });
  const record = newestRelease(next);
  const made = { ...move, record, isNew: true };
  const checked =
    current === null || channel === null ? guardFormerHosts(next, made) : guardFixes(next, { ...made, current }).draft;
  return withChannelAt(checked, request.channel, record);
}

/** Adds the tiers that are complete in `stable` for the first time, and the plugins that only they have. */
export function withCompletedTiers(draft: Draft, lineup: Lineup, catalog: Catalog): Lineup {
  const next = nextLineup(draft, { channel: STABLE, catalog }, lineup);
  if (next === null || next.tiers.length === lineup.tiers.length) return lineup;
  const added = [...next.plugins].filter(
    ([, { placement }]) => !lineup.tiers.some(({ tier }) => placement.tiers.includes(tier)),
  );
  return { ...lineup, tiers: next.tiers, plugins: new Map([...added, ...lineup.plugins]) };
}

/** Selects the contents of the channel's next release. Returns null if there is no runtime or no complete tier yet. */
function nextLineup(draft: Draft, request: NextRelease, base: Lineup | null): Lineup | null {
  const { state } = draft;
  const select = (name: string): PublishedArtifact | null =>
    bestVersion(state, name, (artifact) => isInChannel(artifact, request.channel));
  const plugins = new Map<string, PlacedPlugin>();
  for (const name of Object.keys(state.packages)) {
    const artifact = select(name);
    const placement = artifact?.facts.kind === 'plugin' ? nextPlacement(artifact, request, base) : null;
    if (artifact !== null && placement !== null) plugins.set(name, { artifact, placement });
  }
  const runtime = select(RUNTIME);
  const tiers = nextTiers(draft, request, base);
  if (runtime === null || tiers.length === 0) return null;
  return { tiers, runtime, plugins, ownTiers: request.entries?.ownTiers ?? base?.ownTiers ?? false };
}

function nextPlacement(artifact: PublishedArtifact, { entries }: NextRelease, base: Lineup | null): Placement | null {
  const given = entries?.placementOf(artifact);
  if (given !== undefined) return given;
  const released = base?.plugins.get(artifact.entry.name);
  return released?.artifact.entry.version === artifact.entry.version
    ? released.placement
    : (artifact.placement ?? null);
}

/** Lists the published tiers. A tier is first published through `stable`, once it is complete there. */
function nextTiers(
  { state }: Draft,
  { channel, catalog, entries }: NextRelease,
  base: Lineup | null,
): readonly TierFacts[] {
  const published = tiersOf(stableRelease(state) ?? { manifests: {} });
  return tierContents(state, catalog)
    .filter(({ tier, missing }) => published.includes(tier.id) || (channel === STABLE && missing.length === 0))
    .map(({ tier }) => {
      const kept = entries === undefined ? base?.tiers.find((facts) => facts.tier === tier.id) : undefined;
      return kept ?? tierFacts({ ...tier, tier: tier.id });
    });
}
