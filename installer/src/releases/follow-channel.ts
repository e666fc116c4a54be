/** @file Finds the release for a host that is not pinned, from its channel, its bundle and what it has declined. */
import { codes, HyperSyncError } from '@hypersync/base';
import {
  ancestorsOf,
  contentDigest,
  hasChange,
  hasJoined,
  releaseFor,
  STABLE,
  yankOf,
  type Channel,
  type LockFile,
  type ReleaseChange,
  type TierManifest,
} from '@hypersync/manifest';
import { findContents, unlessAbsent, type TierReleases } from '@hypersync/trust';
import { isBehind } from './direction.ts';
import { contentsOf, findRelease } from './generation.ts';
import { describeDecline, type Decline } from './history.ts';
import { installationId } from './installation-id.ts';
import { upgradeCommand, type Situation } from './situation.ts';
import { describeRecall, findNextStep, openSteps } from './steps.ts';

/** What following the channel means for this host: move to a release, or stay and tell the operator why. */
export type Course =
  | {
      readonly kind: 'move';
      readonly target: number | string;
      readonly warnings: readonly string[];
      readonly isHeld?: boolean;
    }
  | { readonly kind: 'stay'; readonly lock: LockFile; readonly reason: string };

/** Decides which release a host gets from its channel, taking rollouts, bundles and declined releases into account. */
export async function followChannel(situation: Situation, releases: TierReleases): Promise<Course> {
  const { choice, bundled, lock, tier } = situation;
  const { channels } = releases.index;
  const channel = Object.hasOwn(channels, choice.channel) ? channels[choice.channel] : undefined;
  if (channel === undefined) throw noChannel(choice.channel, Object.keys(channels));
  const isInRollout = await hasRolloutRelease(situation, releases, channel);
  const own =
    channel.rollout !== null && isInRollout ? channel.rollout.release : await channelRelease(situation, channel);

  let target = own;
  if (bundled !== null && bundled !== own) {
    const objection = rolloutObjection(situation, channel, bundled, isInRollout);
    if (objection !== null && lock?.tier === tier) return { kind: 'stay', lock, reason: objection };
    if (objection === null && (await leadsForward(situation, releases, bundled, own))) target = bundled;
  }
  const wouldJoin = target === channel.rollout?.release && !isInRollout;
  const reason = await findObjection(situation, releases, target);
  if (reason !== null && lock?.tier === tier) {
    // A host that declines the release being rolled out still gets the fixes for hosts outside the rollout.
    const takesOtherSide =
      wouldJoin &&
      bundled === null &&
      lock.manifest.release !== channel.release &&
      (await findObjection(situation, releases, channel.release)) === null;
    return takesOtherSide
      ? { kind: 'move', target: channel.release, warnings: [reason], isHeld: true }
      : { kind: 'stay', lock, reason };
  }
  const warnings =
    target === own ? [] : [`the bundle holds release ${target}, but the channel ${choice.channel} has release ${own}`];
  return { kind: 'move', target, warnings };
}

/** Whether the host has the release that is being rolled out, under any number. */
async function hasRolloutRelease(
  { context, lock }: Situation,
  releases: TierReleases,
  { release, rollout }: Channel,
): Promise<boolean> {
  if (rollout === null || lock === null || lock.manifest.release === release) return false;
  if (hasJoined(rollout, lock.manifest.release)) return true;
  const contents = contentsOf(context, lock);
  if (contents === null || contents !== (await findContents(releases, rollout.release))) return false;
  return contents !== (await findContents(releases, release));
}

async function channelRelease({ context, license, metadata, wanted }: Situation, channel: Channel): Promise<number> {
  const host = { customer: license?.customer ?? null, installation: null, installed: null };
  if (channel.rollout === null || license !== null || metadata === null) return releaseFor(channel, host);
  const installation = await installationId(context, metadata);
  // The plan was made for an empty root with an ID that was not saved, so the release in the plan is used.
  if (installation?.isNew === true && wanted.planned !== undefined)
    return releaseFor(channel, { ...host, installed: wanted.planned });
  return releaseFor(channel, { ...host, installation: installation?.id ?? null });
}

/**
 * Says why a bundle may not be installed, or returns null. A bundle may not take a host out of a rollout that it has
 * joined, or into a rollout that the vendor has paused.
 */
function rolloutObjection(
  situation: Situation,
  { release, rollout }: Channel,
  bundled: number,
  isInRollout: boolean,
): string | null {
  if (rollout === null) return null;
  if (isInRollout && bundled === release)
    return `the bundle holds release ${bundled}, but this host is part of the rollout of release ${rollout.release} and keeps what it has; its bundles are made with --release ${rollout.release}`;
  if (isInRollout || !rollout.paused || !hasJoined(rollout, bundled)) return null;
  return `the bundle holds release ${bundled}, whose rollout the vendor has paused; to take it anyway, run: ${upgradeCommand(situation, '--release', bundled)}`;
}

/** The label of a bundle is unsigned, so it cannot take a host back unless the operator names the release. */
async function leadsForward(
  situation: Situation,
  releases: TierReleases,
  bundled: number,
  own: number,
): Promise<boolean> {
  if (openSteps(situation, own).some(({ install }) => install === bundled)) return true;
  // A bundle holds the release of `stable` by default, which must not take a host off the release line that it has
  // chosen.
  const isDefault = bundled === releases.index.channels[STABLE]?.release && situation.choice.channel !== STABLE;
  if (isDefault && !ancestorsOf(situation.releaseLines, own).has(bundled)) return false;
  if (situation.start === null) return true;
  const entry = await releases.find(bundled);
  const manifest = entry && (await unlessAbsent(releases.preview?.(entry)));
  return manifest !== null && !(await isBehind(situation, releases, manifest));
}

/** Says why the host stays where it is, because of the target or of the next step towards it. */
async function findObjection(situation: Situation, releases: TierReleases, target: number): Promise<string | null> {
  const explainIfDeclined = async (release: number): Promise<string | null> => {
    if (!heedsDeclines(situation, target)) return null;
    const original = (await releases.find(release))?.copyOf ?? release;
    const manifest = await findRelease(situation.context, releases, situation.tier, release);
    return explainDecline(situation, [release, original], manifest);
  };
  const ofTarget = await explainIfDeclined(target);
  if (ofTarget !== null) return ofTarget;
  const step = await findNextStep(situation, releases, target);
  if (step === null) return null;
  const ofStep = (await describeRecall(situation, releases, step)) ?? (await explainIfDeclined(step.number));
  return ofStep && `release ${target} waits until the vendor corrects a required step: ${ofStep}`;
}

/** Whether the host's declines apply to a release. They do not if the operator or a saved plan asks for the release. */
export function heedsDeclines({ declined, wanted, lock, tier }: Situation, release: number): boolean {
  if (declined.length === 0 || lock?.tier !== tier || lock.manifest.release === release) return false;
  return wanted.isAsked !== true && wanted.planned !== release;
}

/**
 * Says why a release is not offered, or returns null if the host has declined neither its contents nor a change that it
 * still has. Where the contents are unknown, it goes by the numbers of the release and of its original.
 */
export function explainDecline(
  situation: Situation,
  numbers: readonly [number, ...number[]],
  manifest: TierManifest | null,
): string | null {
  const [release] = numbers;
  const contents = manifest && contentDigest(manifest);
  const same = situation.declined.findLast((one) =>
    contents === null || one.contents === null ? numbers.includes(one.release) : one.contents === contents,
  );
  const repeats = ({ change }: Decline): boolean =>
    change != null && manifest !== null && hasChange(manifest, change) && !resolvesRecall(situation, manifest, change);
  const decline = same ?? situation.declined.findLast(repeats);
  if (decline === undefined) return null;
  const shared = same === undefined ? 'change' : 'contents';
  const twin = decline.release === release ? '' : `, or release ${decline.release} with the same ${shared},`;
  const command = upgradeCommand(situation, '--channel', situation.choice.channel);
  return `release ${release}${twin} ${describeDecline(decline)}, so it is not offered; to take it, run ${command}`;
}

/** Returns the error for a channel that the vendor does not have. */
export function noChannel(name: string, known: readonly string[]): HyperSyncError {
  return new HyperSyncError(codes.channelNotFound, `The vendor has no channel ${JSON.stringify(name.slice(0, 40))}.`, {
    hint: `Choose one with --channel: ${known.join(', ')}.`,
  });
}

/**
 * Whether a release replaces a recalled version of a package that is not part of the declined change. Such a release is
 * offered although it contains the declined change.
 */
function resolvesRecall(
  { lock, catalog }: Situation,
  { runtime, plugins }: TierManifest,
  declined: ReleaseChange,
): boolean {
  const installed = lock === null ? [] : [lock.runtime, ...Object.values(lock.plugins)];
  return installed.some(({ name, version }) => {
    if (declined.packages.includes(name)) return false;
    const level = yankOf(catalog.revocations, name, version)?.level ?? 'hidden';
    return level !== 'hidden' && [runtime, ...plugins].some((one) => one.name === name && one.version !== version);
  });
}
