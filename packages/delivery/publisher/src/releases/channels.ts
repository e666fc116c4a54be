/** @file Promotes releases to channels, and steers rollouts. These changes need only the online keys. */
import { codes, HyperSyncError } from '@hypersync/base';
import { STABLE, undoneSteps } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import type { ChangeOptions, ChangeResult } from '../publication/change-catalog.ts';
import { artifactsIn, withArtifact, type CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { shortId } from '../publication/package-names.ts';
import { withCheckedMove } from '../publication/publish-checks.ts';
import { changeReleases } from './change-releases.ts';
import { checkChannel, requireChannel } from './channel-names.ts';
import { withChannel } from './draft.ts';
import { findChannel, formerReleases, refusal, releasesOf, requireRelease } from './history.ts';
import { withPromotion, type Promotion } from './promotion.ts';
import type { ChannelRecord, RolloutRecord } from './records.ts';
import { releaseLinesOf } from './release-lines/ancestry.ts';
import { laterFixes } from './release-lines/later-fixes.ts';

const MAX_REASON_LENGTH = 500;

interface ChannelChange {
  readonly channel: string;
  /** The release that must be rolling out. If it is not, the change fails. */
  readonly expected?: number;
}

/** The argument of {@link setChannel}. */
export interface ChannelRequest extends ChannelChange, Promotion {}

/** The argument of {@link changeRollout}. */
export interface RolloutRequest extends ChannelChange {
  readonly action: 'pause' | 'resume' | 'abort';
  /** Why the rollout is paused. It is not published. */
  readonly reason?: string;
  /** Consents to an abort that takes hosts back to a recalled version, or across a required release. */
  readonly dropFixes?: boolean;
}

/**
 * Points a channel at a release, or starts, widens or completes a rollout. It creates the channel if necessary.
 * @throws HS-1790 if the release does not exist, HS-1791 if the channel cannot take it, or HS-1793 if it lacks a fix.
 */
export async function setChannel(
  workspace: Workspace,
  passphrase: Secret | null,
  request: ChannelRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  const { channel: name, percent } = request;
  if (percent !== undefined && !(Number.isInteger(percent) && percent >= 0 && percent <= 100))
    throw new HyperSyncError(
      codes.invalidUsage,
      `--percent must be a whole number from 0 to 100, but it is ${percent}.`,
    );
  return changeReleases(workspace, passphrase, options, (state, { draft }) => {
    checkChannel(state, name);
    if (request.expected !== undefined) rolloutOf(state, request);
    const moved = withPromotion(draft, request);
    const [from, to] = [findChannel(state, name), findChannel(moved.state, name)];
    const start = from?.release ?? formerReleases(state, name)[0]?.number;
    if (start === undefined || to === null) return moved;
    const target = to.rollout?.release ?? to.release;
    return target === from?.rollout?.release ? moved : withCheckedMove(moved, start, target);
  });
}

/**
 * Pauses, resumes or aborts a channel's rollout.
 * @throws HS-1790 if the channel has none, or HS-1793 if an abort needs consent.
 */
export async function changeRollout(
  workspace: Workspace,
  passphrase: Secret | null,
  request: RolloutRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  const { channel, action, reason = null } = request;
  if (reason !== null && (reason.length > MAX_REASON_LENGTH || /\p{Cc}/u.test(reason)))
    throw new HyperSyncError(
      codes.invalidUsage,
      `--reason must be one line of at most ${MAX_REASON_LENGTH} characters.`,
    );
  return changeReleases(workspace, passphrase, options, (state, { draft, now }) => {
    const { release, rollout } = rolloutOf(state, request);
    if (action === 'abort') {
      if (request.dropFixes !== true) refuseUnsafeReturn(state, rollout.release, release);
      return withChannel(draft, channel, { release, rollout: null });
    }
    const paused = action === 'pause';
    if (paused === rollout.paused) return draft;
    const changed = new Date(now).toISOString();
    return withChannel(draft, channel, {
      release,
      rollout: { ...rollout, paused, reason: paused ? reason : null, changed },
    });
  });
}

/**
 * Removes a channel. Its hosts keep what they have until their operators choose another.
 * @throws HS-1790 if it does not exist, or HS-1791 for `stable`.
 */
export async function removeChannel(
  workspace: Workspace,
  passphrase: Secret | null,
  name: string,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeReleases(workspace, passphrase, options, (before) => {
    if (name === STABLE)
      throw refusal(`The channel ${STABLE} cannot be removed.`, 'Point it at another release instead.');
    const removedChannels = { ...before.removedChannels, [name]: releasesOf(requireChannel(before, name)) };
    const { [name]: _removed, ...channels } = before.channels ?? {};
    const state = artifactsIn(before)
      .filter((artifact) => artifact.channels?.includes(name) === true)
      .map((artifact) => ({ ...artifact, channels: (artifact.channels ?? []).filter((other) => other !== name) }))
      .reduce(withArtifact, { ...before, channels, removedChannels });
    return { state, artifacts: [] };
  });
}

/** Going back is the purpose of an abort, so only the known dangers need consent. */
function refuseUnsafeReturn(state: CatalogState, from: number, to: number): void {
  const losses = [
    ...laterFixes(state, requireRelease(state, from), requireRelease(state, to))
      .filter(({ recalled }) => recalled !== undefined)
      .map((fix) => `lose ${shortId(fix)}, which replaced the recalled ${fix.recalled}`),
    ...undoneSteps(releaseLinesOf(state), from, to).map(
      ({ release }) => `go back across the required release ${release}`,
    ),
  ];
  if (losses.length === 0) return;
  throw new HyperSyncError(codes.fixDropped, `Hosts that have release ${from} would ${losses.join(', and ')}.`, {
    hint: 'To only stop the rollout, pause it. To abort it anyway, add --drop-fixes.',
  });
}

function rolloutOf(
  state: CatalogState,
  { channel, expected }: ChannelChange,
): ChannelRecord & { readonly rollout: RolloutRecord } {
  const { release, rollout } = requireChannel(state, channel);
  if (rollout === null)
    throw new HyperSyncError(
      codes.releaseNotFound,
      `The channel ${JSON.stringify(channel.slice(0, 40))} has no rollout.`,
    );
  if (expected === undefined || expected === rollout.release) return { release, rollout };
  throw refusal(`${channel} is rolling out release ${rollout.release}, not ${expected}.`, 'Run the command again.');
}
