/** @file Continues a restored tree above every number that hosts have seen of the lost one. */
import { parseLicenseKeys } from '@hypersync/entitlement';
import { STABLE } from '@hypersync/manifest';
import { Snapshot, Targets, Timestamp } from '@tufjs/models';
import { withChannel, withCopy, type Draft } from '../releases/draft.ts';
import { findChannel, stableRelease } from '../releases/history.ts';
import { withRecall } from '../releases/recall.ts';
import type { TufHeads } from '../tree/tuf-author.ts';
import type { SeenMetadata } from './seen-metadata.ts';

/** Returns the heads with versions so high that their successors leave `skip` numbers unused. */
export function skipVersions(heads: TufHeads, seen: readonly SeenMetadata[], skip: number): TufHeads {
  const { targets, snapshot, timestamp } = heads;
  if (targets === null || snapshot === null || timestamp === null) return heads;
  const raised = (own: Targets | Snapshot | Timestamp, versionIn: (one: SeenMetadata) => number | undefined) => ({
    ...own.toJSON(),
    version: Math.max(own.version, ...seen.map((one) => versionIn(one) ?? 0)) + skip,
  });
  const tiers = [...heads.tiers].map(([tier, role]) => {
    const json = raised(role, (one) => one.snapshot.meta[`tier-${tier}.json`]?.version);
    return [tier, Targets.fromJSON(json)] as const;
  });
  return {
    root: heads.root,
    targets: Targets.fromJSON(raised(targets, (one) => one.targets.version)),
    snapshot: Snapshot.fromJSON(raised(snapshot, (one) => one.snapshot.version)),
    timestamp: Timestamp.fromJSON(raised(timestamp, (one) => one.timestamp.version)),
    tiers: new Map(tiers),
  };
}

/**
 * Gives `stable` a release number above the lost ones, repeats the recalls and license revocations that hosts have
 * seen, and pauses every rollout, because it may have been halted after the backup.
 */
export function skipReleases(start: Draft, seen: readonly SeenMetadata[], skip: number): Draft {
  const { state, now } = start;
  const release = Math.max(state.release, ...seen.map((one) => one.release)) + skip;
  const serials = seen.flatMap(
    ({ catalog }) => parseLicenseKeys(catalog.licenseKeys, 'license-keys.json').revokedSerials,
  );
  const revokedSerials = [...new Set([...serials, ...state.revokedSerials])];
  let draft = withSeenRecalls({ ...start, state: { ...state, release, revokedSerials } }, seen);
  const stable = stableRelease(draft.state);
  if (stable !== null && stable.number <= release) {
    draft = withCopy(draft, stable);
    const rollout = findChannel(draft.state, STABLE)?.rollout ?? null;
    draft = withChannel(draft, STABLE, { release: draft.state.release, rollout });
  }
  for (const [name, channel] of Object.entries(draft.state.channels ?? {})) {
    if (channel.rollout === null || channel.rollout.paused) continue;
    const pause = { paused: true, reason: 'restored from a backup', changed: new Date(now).toISOString() };
    draft = withChannel(draft, name, { ...channel, rollout: { ...channel.rollout, ...pause } });
  }
  return draft;
}

/**
 * Repeats the recalls that hosts have seen. If a version was recalled twice, the later recall wins. The recall of a
 * lost version is kept too, for the hosts that have installed that version.
 */
function withSeenRecalls(start: Draft, seen: readonly SeenMetadata[]): Draft {
  let draft = start;
  for (const recall of seen.flatMap(({ catalog }) => catalog.revocations.yanked)) {
    const { yanked, packages } = draft.state;
    const own = yanked.find((one) => one.package === recall.package && one.version === recall.version);
    if (own !== undefined && Date.parse(own.at) >= Date.parse(recall.at)) continue;
    draft = { ...draft, state: { ...draft.state, yanked: [...yanked.filter((one) => one !== own), recall] } };
    const artifact = packages[recall.package]?.[recall.version];
    if (artifact !== undefined) draft = withRecall(draft, artifact);
  }
  return draft;
}
