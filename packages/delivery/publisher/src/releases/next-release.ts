/** @file Makes a channel's next release from the versions that the channel may contain. */
import { codes, HyperSyncError, sha512Hex, toUtf8 } from '@hypersync/base';
import { MAX_NOTES_BYTES, releaseLabel, STABLE, type Catalog } from '@hypersync/manifest';
import { bestVersion, isInChannel, type PublishedArtifact } from '../tree/catalog-state.ts';
import { RUNTIME, tierContents } from '../tree/tier-contents.ts';
import { withChannelAt } from './advance-channel.ts';
import { readLineup, tiersOf, withRelease, type Draft } from './draft.ts';
import { findChannel, requireRelease, stableRelease } from './history.ts';
import { isSameLineup, tierFacts, type Lineup, type PlacedPlugin, type TierFacts } from './lineup.ts';
import type { Placement } from './placement.ts';
import type { ReleaseRecord } from './records.ts';
import { checkSettings } from './settings-check.ts';

export interface NextRelease {
  readonly channel: string;
  readonly name?: string | undefined;
  readonly notes?: string | undefined;
  /** It decides which tiers are complete, and gives the limits of a tier that is published for the first time. */
  readonly catalog: Catalog;
  /** If set, the catalog's limits replace the published ones, and these entries replace those of the plugins. */
  readonly entries?: {
    readonly ownTiers: boolean;
    /** Returns null for a plugin that is in no tier, and undefined for one that keeps its entry. */
    placementOf(artifact: PublishedArtifact): Placement | null | undefined;
  };
}

/**
 * Adds a release to a channel, unless the channel already has one with these contents and labels.
 * @throws HS-1791 if the name is taken or a rollout is open, or HS-1792 if a plugin rejects its settings.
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
  const name = checkedName(request.name);
  const notes = storedNotes(request.notes);
  const base = current && readLineup(draft, current);
  const lineup = nextLineup(draft, request, base);
  if (lineup === null) return draft;
  if (current !== null && base !== null && isSameLineup(lineup, base) && hasLabels(current, name, notes))
    return channel === null ? withChannelAt(draft, request.channel, current) : draft;
  if (channel?.rollout != null) {
    const rolling = releaseLabel(requireRelease(state, channel.rollout.release));
    throw new HyperSyncError(
      codes.releaseRefused,
      `Release ${rolling} is being rolled out to ${request.channel}, so the channel takes no new release.`,
      {
        hint: `Complete the rollout with hyper-publish channel set, end it with hyper-publish channel abort ${request.channel}, or publish to another channel.`,
      },
    );
  }
  const namesake = name === null ? undefined : state.releases?.find((record) => record.name === name);
  if (namesake !== undefined) {
    throw new HyperSyncError(
      codes.releaseRefused,
      `Release ${namesake.number} already has the name ${name}, and a release never changes.`,
      {
        hint: `Choose another --name, or promote that release with hyper-publish channel set ${request.channel} ${namesake.number}.`,
      },
    );
  }
  checkSettings(draft, lineup, base);
  const next = withRelease(draft, lineup, { name, notes });
  return withChannelAt(next, request.channel, requireRelease(next.state, next.state.release));
}

/** Returns null if there is no runtime or no complete tier yet. */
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

function hasLabels(record: ReleaseRecord, name: string | null, notes: Uint8Array | null): boolean {
  return (name === null || name === record.name) && (notes === null || sha512Hex(notes) === record.notes?.sha512);
}

function checkedName(name: string | undefined): string | null {
  if (name === undefined) return null;
  if (/^[A-Za-z0-9][A-Za-z0-9 ._+-]{0,63}$/.test(name) && !/^\d+$| $/.test(name)) return name;
  throw new HyperSyncError(
    codes.invalidUsage,
    `${JSON.stringify(name.slice(0, 80))} is not a valid name for a release.`,
    {
      hint: 'Use up to 64 letters, digits, spaces, ".", "_", "+" and "-", and not digits alone, which stand for a number.',
    },
  );
}

function storedNotes(notes: string | undefined): Uint8Array | null {
  const text = notes?.replaceAll('\r\n', '\n').trimEnd() ?? '';
  if (toUtf8(text).length > MAX_NOTES_BYTES)
    throw new HyperSyncError(codes.limitExceeded, `The notes are longer than ${MAX_NOTES_BYTES} bytes.`, {
      hint: 'Shorten them, and link to the rest.',
    });
  if (/[^\P{Cc}\n\t]/u.test(text))
    throw new HyperSyncError(codes.invalidUsage, 'The notes contain control characters.', {
      hint: 'Save them as plain text.',
    });
  return text === '' ? null : toUtf8(JSON.stringify(text));
}
