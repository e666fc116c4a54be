/** @file Makes releases from a base and named versions. Nothing else of the workspace enters them. */
import { interfaceAccepts, releaseLabel, STABLE, type Catalog } from '@hypersync/manifest';
import { shortId } from '../../publication/package-names.ts';
import { artifactOf, withArtifact, isYanked, type PublishedArtifact } from '../../tree/catalog-state.ts';
import { requireIndexSupport, withChannelAt, withRolloutAt } from '../advance-channel.ts';
import { newestRelease, readLineup, withChannel, withRelease, withWarning, type Draft } from '../draft.ts';
import { findChannel, refusal, requireRelease } from '../history.ts';
import { checkedLabels, derivedName, hasLabels, requireUnusedName, type GivenLabels, type Labels } from '../labels.ts';
import { isSameLineup, type Lineup } from '../lineup.ts';
import { withCompletedTiers } from '../next-release.ts';
import type { Placement } from '../placement.ts';
import type { ReleaseRecord } from '../records.ts';
import { checkSettings } from '../settings-check.ts';
import { releaseLinesOf, versionIn } from './ancestry.ts';
import { guardFixes, guardFormerHosts } from './guard-fixes.ts';
import { hotfixWarnings } from './hotfix-warnings.ts';
import { withStepSuccessor } from './steps.ts';
import { targetsOf, versionFor, type Destination, type Offer, type Target } from './targets.ts';

/** The versions that a hotfix brings, and the channel or base that gets them. */
export interface Hotfix extends Destination, GivenLabels {
  readonly offers: readonly Offer[];
  /** See `ChannelRequest.dropFixes`. */
  readonly dropFixes?: boolean | undefined;
  /** Whether every tier takes its limits from `catalog`. */
  readonly withLimits: boolean;
  /** The source of the limits of a tier that these versions complete. */
  readonly catalog: Catalog;
  /** Returns a plugin's entry on top of `base`, or null if it is in no tier. */
  entryOf(artifact: PublishedArtifact, base: Lineup): Placement | null;
}

/**
 * Adds a successor to each target that the versions change, and points the channel or its rollout to it.
 * @throws HS-1790, HS-1791, HS-1792 or HS-1793.
 */
export function withHotfix(start: Draft, request: Hotfix): Draft {
  const labels = checkedLabels(request);
  const targets = targetsOf(start.state, request);
  let draft = start;
  for (const target of targets) {
    const versions = request.offers.flatMap((offer) => {
      const version = versionFor(start.state, target, targets, offer);
      return version === undefined ? [] : [artifactOf(start.state, offer.name, version)];
    });
    const base = readLineup(draft, target.base);
    const limited = request.withLimits ? withLimitsOf(request.catalog, base) : base;
    const changed = versions.reduce((lineup, artifact) => withVersion(lineup, artifact, request), limited);
    const isAllOfStable =
      target.pointer === 'channel' &&
      (request.channel ?? STABLE) === STABLE &&
      findChannel(draft.state, STABLE)?.rollout === null;
    draft = isAllOfStable ? withStableStage(draft, versions) : draft;
    const lineup = isAllOfStable ? withCompletedTiers(draft, changed, request.catalog) : changed;
    const isUnchanged = isSameLineup(lineup, base);
    if (isUnchanged && targets.length > 1) continue;
    checkVersions(draft, versions, target.base, lineup);
    checkSettings(draft, lineup, base);
    // If both sides of a rollout change, the first one takes the name.
    const isSecond = draft.state.release > start.state.release && labels.name !== null;
    const name = isSecond ? derivedName(draft.state, target.base, labels.name) : labels.name;
    const existing =
      isUnchanged && hasLabels(target.base, labels) ? target.base : findRepeated(draft, target, lineup, labels);
    if (existing === undefined) {
      requireUnusedName(draft.state, name, request.channel ?? STABLE);
      draft = withRelease(draft, lineup, { ...labels, name, parents: [target.base.number] });
    }
    draft = withFallbacks(draft, target, versions, request.channel);
    draft = withPointer(draft, target, existing ?? newestRelease(draft), request);
  }
  return hotfixWarnings(start.state, draft.state, targets, request).reduce(withWarning, draft);
}

/**
 * Gives every tier the node limit and support level in `catalog`. A tier keeps its demands for evidence, because the
 * packages of an older release line might not meet new demands.
 */
function withLimitsOf(catalog: Catalog, lineup: Lineup): Lineup {
  const tiers = lineup.tiers.map((facts) => {
    const { maxNodes, support } = catalog.tiers.find(({ id }) => id === facts.tier) ?? facts;
    return { ...facts, maxNodes, support };
  });
  return { ...lineup, tiers };
}

function withVersion(lineup: Lineup, artifact: PublishedArtifact, request: Hotfix): Lineup {
  if (artifact.facts.kind === 'runtime') return { ...lineup, runtime: artifact };
  const placement = request.entryOf(artifact, lineup);
  const plugins = new Map(lineup.plugins);
  if (placement === null) plugins.delete(artifact.entry.name);
  else plugins.set(artifact.entry.name, { artifact, placement });
  return { ...lineup, plugins };
}

/** Marks versions as stable, which they must be before they can complete a tier. */
function withStableStage(draft: Draft, versions: readonly PublishedArtifact[]): Draft {
  const state = versions.reduce((next, artifact) => withArtifact(next, { ...artifact, stage: 'stable' }), draft.state);
  return { ...draft, state };
}

/** Refuses versions that the hosts of this release line could not install. */
function checkVersions(
  { state }: Draft,
  versions: readonly PublishedArtifact[],
  base: ReleaseRecord,
  lineup: Lineup,
): void {
  const added = versions.filter(({ entry }) => versionIn(base, entry.name) !== entry.version);
  const yanked = added.find(({ entry }) => isYanked(state, entry.name, entry.version));
  if (yanked !== undefined)
    throw refusal(
      `${shortId(yanked.entry)} is recalled.`,
      'Name another version, or undo the recall with --level none.',
    );
  const { runtime } = lineup;
  if (runtime.facts.kind !== 'runtime') return;
  for (const { artifact } of lineup.plugins.values()) {
    const { entry, facts } = artifact;
    const isAffected = added.includes(artifact) || added.includes(runtime);
    if (
      !isAffected ||
      facts.kind !== 'plugin' ||
      interfaceAccepts(runtime.facts.interfaceRange, facts.interfaceVersion)
    )
      continue;
    throw refusal(
      `${shortId(entry)} is built for interface ${facts.interfaceVersion}, but ${shortId(runtime.entry)} supports ${runtime.facts.interfaceRange}.`,
      `Build the fix from the sources of release ${releaseLabel(base)}, or name a runtime and plugins that match.`,
    );
  }
}

/** Finds the release that the same change of the same base has made before, so that a command can be repeated. */
function findRepeated(draft: Draft, { base }: Target, lineup: Lineup, labels: Labels): ReleaseRecord | undefined {
  return draft.state.releases?.findLast(
    (record) =>
      record.parents?.length === 1 &&
      record.parents[0] === base.number &&
      !record.retired &&
      hasLabels(record, labels) &&
      isSameLineup(readLineup(draft, record), lineup),
  );
}

/** Keeps the replaced versions in the channel, so that a recall can return to them even if `stable` has left them. */
function withFallbacks(
  draft: Draft,
  { base, pointer }: Target,
  versions: readonly PublishedArtifact[],
  channel: string = STABLE,
): Draft {
  if (pointer !== 'channel' || channel === STABLE) return draft;
  let { state } = draft;
  for (const { name, version } of versions.map(({ entry }) => entry)) {
    const replaced = artifactOf(state, name, versionIn(base, name) ?? version);
    if (replaced.entry.version === version) continue;
    state = withArtifact(state, { ...replaced, channels: [...new Set([...(replaced.channels ?? []), channel])] });
  }
  return { ...draft, state };
}

function withPointer(draft: Draft, { base, pointer }: Target, record: ReleaseRecord, request: Hotfix): Draft {
  const { channel: name = STABLE } = request;
  if (pointer === 'rollout') return withRolloutAt(withoutStaging(draft, record), name, record);
  if (pointer === 'none') {
    requireIndexSupport(draft.state, record);
    const next = withStepSuccessor(withoutStaging(draft, record), base.number, record.number);
    if (releaseLinesOf(next.state).steps.some(({ install }) => install === record.number)) return next;
    const text = `No channel points to release ${releaseLabel(record)}. Hosts get it with --release ${record.number}. To correct a channel, name it with --channel, and leave out --from.`;
    return withWarning(next, text);
  }
  const channel = findChannel(draft.state, name);
  const current = requireRelease(draft.state, channel?.release ?? base.number);
  if (channel !== null && (current.number === record.number || current.copyOf === record.number)) return draft;
  const move = { channel: name, current, record, hasConsent: request.dropFixes === true, isNew: true };
  const moved = withChannelAt(guardFixes(guardFormerHosts(draft, move), move).draft, name, record);
  const release = findChannel(moved.state, name)?.release ?? record.number;
  return withChannel(moved, name, { release, rollout: channel?.rollout ?? null });
}

/** Records that a release's versions have been released, so that `promote` does not take them for staged ones. */
function withoutStaging(draft: Draft, { packages }: ReleaseRecord): Draft {
  const state = Object.entries(packages)
    .map(([name, [version]]) => artifactOf(draft.state, name, version))
    .filter(({ stage, channels }) => stage === 'candidate' && channels === undefined)
    .reduce((next, artifact) => withArtifact(next, { ...artifact, channels: [] }), draft.state);
  return { ...draft, state };
}
