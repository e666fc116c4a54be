/** @file Combines a ceremony's change of the catalog state with the changes that the online keys made meanwhile. */
import { isDeepStrictEqual } from 'node:util';
import type { Draft } from '../releases/draft.ts';
import { withRecall } from '../releases/recall.ts';
import type { ChannelRecord } from '../releases/records.ts';
import { artifactsIn, type CatalogState } from '../tree/catalog-state.ts';
import { stateDigest, versionDigest } from '../tree/state-files.ts';

/** A ceremony's change of the catalog state. */
export interface StateChange {
  /** The state when the ceremony started. */
  readonly base: CatalogState;
  /** The state that the ceremony prepared. */
  readonly prepared: CatalogState;
  /** Whether the ceremony replaces a key that signs packages. */
  readonly replacesPackageKey: boolean;
}

/** The part of the state that the online keys can change. */
function onlinePart({ release, releases, channels, removedChannels, packages }: CatalogState): object {
  return { release, releases, channels, ...(removedChannels && { removedChannels }), packages };
}

/** The part that the root and the targets metadata are derived from, apart from the names of the packages. */
function offlinePart(state: CatalogState): object {
  const { release: _0, releases: _1, channels: _2, removedChannels: _3, packages: _4, ...rest } = state;
  return rest;
}

/** Returns the current state with the ceremony's change, or null if one of the two changes would be lost. */
export function mergeState(current: Draft, change: StateChange): Draft | null {
  if (!isDeepStrictEqual(offlinePart(current.state), offlinePart(change.base))) return null;
  return withRolloutSteps(current, change) ?? withChangeRepeated(current, change);
}

/**
 * Merges by keeping the prepared releases and taking over the current rollouts. Returns null unless the only changes
 * since the start have widened, paused, resumed or aborted rollouts.
 */
function withRolloutSteps(current: Draft, { base, prepared }: StateChange): Draft | null {
  if (stateDigest({ ...current.state, channels: {} }) !== stateDigest({ ...base, channels: {} })) return null;
  const [before, now] = [base.channels ?? {}, current.state.channels ?? {}];
  const channels = { ...prepared.channels };
  for (const name of new Set([...Object.keys(before), ...Object.keys(now)])) {
    if (isDeepStrictEqual(before[name], now[name])) continue;
    const merged = mergeChannel(before[name], now[name], channels[name]);
    if (merged === null) return null;
    channels[name] = merged;
  }
  return { ...current, state: { ...prepared, channels } };
}

function mergeChannel(base?: ChannelRecord, current?: ChannelRecord, prepared?: ChannelRecord): ChannelRecord | null {
  if (!base?.rollout || !prepared?.rollout || current?.release !== base.release) return null;
  // Only a recall may have changed the prepared rollout. The salt tells one rollout from the next.
  const { release, earlier } = prepared.rollout;
  if (!isDeepStrictEqual(prepared.rollout, { ...base.rollout, release, earlier })) return null;
  if (current.rollout === null) return { ...prepared, rollout: null };
  if (current.rollout.salt !== base.rollout.salt) return null;
  return { ...prepared, rollout: { ...current.rollout, release, earlier } };
}

/** Whether a change has added a version or signed one again. A recall changes at most the channels of a version. */
function hasNewSignatures(prepared: CatalogState, base: CatalogState): boolean {
  return artifactsIn(prepared).some((artifact) => {
    const old = base.packages[artifact.entry.name]?.[artifact.entry.version];
    if (old === undefined) return true;
    if (versionDigest(old) === versionDigest(artifact)) return false;
    const [before, after] = [old, artifact].map((one) => ({ ...one, stage: null, channels: null }));
    return !isDeepStrictEqual(before, after);
  });
}

/**
 * Merges by applying the ceremony's change again to the current releases, so that a recall replaces the releases that
 * it affects now. Returns null if the change signs packages, or changes releases other than by a recall.
 */
function withChangeRepeated(current: Draft, { base, prepared, replacesPackageKey }: StateChange): Draft | null {
  const signsPackages =
    replacesPackageKey || hasNewSignatures(prepared, base) || !isDeepStrictEqual(prepared.evidence, base.evidence);
  const recalls = [...prepared.yanked, ...base.yanked].filter(
    (yank) => ![prepared, base].every(({ yanked }) => yanked.some((other) => isDeepStrictEqual(other, yank))),
  );
  if (
    signsPackages ||
    (recalls.length === 0 && stateDigest({ ...base, ...onlinePart(prepared) }) !== stateDigest(base))
  )
    return null;
  let draft = { ...current, state: { ...prepared, ...onlinePart(current.state) } };
  for (const { package: name, version } of recalls) {
    const recalled = draft.state.packages[name]?.[version];
    if (recalled !== undefined) draft = withRecall(draft, recalled);
  }
  return draft;
}
