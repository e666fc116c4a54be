/** @file Points a channel or its rollout at a release. */
import { codes, HyperSyncError } from '@hypersync/base';
import { releaseLabel, STABLE, tierName } from '@hypersync/manifest';
import {
  artifactOf,
  compareVersions,
  isInChannel,
  withArtifact,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
} from '../tree/catalog-state.ts';
import { RUNTIME } from '../tree/tier-contents.ts';
import { readLineup, tiersOf, withChannel, withCopy, withRecord, type Draft } from './draft.ts';
import { findChannel, isStableOnly, requireRelease, stableRelease } from './history.ts';
import { ancestryOf } from './release-lines/ancestry.ts';
import type { Lineup } from './lineup.ts';
import type { ReleaseRecord } from './records.ts';

/**
 * Throws HS-1791 if a release's runtime cannot read the release index. Such a runtime can run only as the release of
 * all hosts of `stable`.
 */
export function requireIndexSupport(state: CatalogState, record: ReleaseRecord): void {
  if (!isStableOnly(state, record)) return;
  throw new HyperSyncError(
    codes.releaseRefused,
    `The runtime of release ${releaseLabel(record)} does not support channels and rollouts.`,
    { hint: 'Run hyper-publish build runtime with a new --version, and publish it to this channel.' },
  );
}

/**
 * Throws HS-1791 if a release lacks a published tier. A tier cannot be withdrawn, because its TUF role cannot be
 * removed.
 */
export function requireAllTiers(state: CatalogState, record: ReleaseRecord): void {
  const lacking = tiersOf(stableRelease(state) ?? record).filter((tier) => record.manifests[tier] === undefined);
  if (lacking.length === 0) return;
  throw new HyperSyncError(
    codes.releaseRefused,
    `Release ${releaseLabel(record)} was made before ${lacking.map(tierName).join(', ')} was published.`,
    { hint: 'Publish its versions again, which makes a release with all tiers.' },
  );
}

/** Points a channel at a release and ends its rollout. The channel's next release starts from this one's versions. */
export function withChannelAt(draft: Draft, name: string, record: ReleaseRecord): Draft {
  const { state } = draft;
  const old = requireRelease(state, findChannel(state, name)?.release ?? record.number);
  if (name === STABLE) requireAllTiers(state, record);
  else requireIndexSupport(state, record);
  // Released installers refuse a stable release whose number is lower than one that they have seen.
  const isBehind = name === STABLE && record.number < old.number;
  const next = isBehind ? withCopy(draft, record) : draft;
  const release = isBehind ? next.state.release : record.number;
  const lineup = readLineup(draft, record);
  const line = ancestryOf(state, record.number);
  let marked = next.state;
  for (const id of new Set([...Object.keys(old.packages), ...Object.keys(record.packages)])) {
    const [released] = record.packages[id] ?? [];
    // A release lacks a package because the catalog has dropped it from its release line, or because the package is
    // newer.
    const isDropped = released === undefined && line.some(({ packages }) => id in packages);
    const versions = Object.keys(state.packages[id] ?? {});
    for (const version of versions.filter((one) => compareVersions(one, released ?? one) >= 0)) {
      const artifact = artifactOf(state, id, version);
      const member = isDropped ? artifact : withMembership(state, artifact, name, record);
      const changed = name === STABLE ? withStablePlacement(member, lineup, isDropped) : member;
      if (changed !== artifact) marked = withArtifact(marked, changed);
    }
  }
  if (name === STABLE) marked = withStableLibraries(marked, record);
  return withChannel({ ...next, state: marked }, name, { release, rollout: null });
}

/** Makes the libraries stable that went to another channel with a release's runtime. No release lists them. */
function withStableLibraries(state: CatalogState, { packages }: ReleaseRecord): CatalogState {
  const [version = ''] = packages[RUNTIME] ?? [];
  return Object.values(state.packages)
    .flatMap((versions) => versions[version] ?? [])
    .filter(({ stage, channels, facts }) => stage !== 'stable' && channels !== undefined && facts.kind === 'library')
    .reduce((next, library) => withArtifact(next, inChannel(library, STABLE)), state);
}

/** Replaces the release of an open rollout. The same hosts stay included, and a pause stays. */
export function withRolloutAt(draft: Draft, name: string, record: ReleaseRecord): Draft {
  const channel = findChannel(draft.state, name);
  if (channel?.rollout == null || channel.rollout.release === record.number) return draft;
  requireIndexSupport(draft.state, record);
  const { release, earlier } = channel.rollout;
  const rollout = { ...channel.rollout, release: record.number, earlier: [...earlier, release] };
  const corrected = withRecord(draft, { ...requireRelease(draft.state, record.number), corrects: rollout.earlier });
  return withChannel(corrected, name, { ...channel, rollout });
}

/**
 * Adds a version to the channel if the release has it, and takes it out if it is higher than the release's version.
 * Otherwise the channel's next release would undo a step back.
 */
function withMembership(
  state: CatalogState,
  artifact: PublishedArtifact,
  channel: string,
  record: ReleaseRecord,
): PublishedArtifact {
  const { name, version } = artifact.entry;
  const [released] = record.packages[name] ?? [];
  const others = (artifact.channels ?? []).filter((other) => other !== channel);
  if (version === released) return inChannel(artifact, channel);
  const isAhead = released === undefined || compareVersions(version, released) > 0;
  if (!isAhead || isYanked(state, name, version) || !isInChannel(artifact, channel)) return artifact;
  return { ...artifact, channels: others, stage: channel === STABLE ? 'candidate' : artifact.stage };
}

/** Returns a version that the next release of a channel may contain. */
export function inChannel(artifact: PublishedArtifact, channel: string): PublishedArtifact {
  if (isInChannel(artifact, channel)) return artifact;
  const { channels = [] } = artifact;
  return channel === STABLE ? { ...artifact, stage: 'stable' } : { ...artifact, channels: [...channels, channel] };
}

/** Records the catalog entry with which a version has reached all of `stable`. */
function withStablePlacement(artifact: PublishedArtifact, { plugins }: Lineup, isDropped: boolean): PublishedArtifact {
  const released = plugins.get(artifact.entry.name);
  if (released?.artifact.entry.version === artifact.entry.version)
    return { ...artifact, placement: released.placement };
  if (!isDropped) return artifact;
  const { placement: _dropped, ...inNoTier } = artifact;
  return inNoTier;
}
