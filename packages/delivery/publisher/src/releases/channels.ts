/** @file Promotes releases to channels, and steers rollouts. All of it needs only the online keys. */
import { codes, HyperSyncError, systemRandom, toHex } from '@hypersync/base';
import { releaseLabel, STABLE } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import type { ChangeOptions, ChangeResult } from '../publication/change-catalog.ts';
import { artifactsIn, withArtifact, yankLevel, type CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { checkChannel, requireAllTiers, requireIndexSupport, withChannelAt } from './advance-channel.ts';
import { changeReleases } from './change-releases.ts';
import { withChannel, type Draft } from './draft.ts';
import { findChannel, requireRelease, stableNumber } from './history.ts';
import type { ChannelRecord, ReleaseRecord, RolloutRecord } from './records.ts';

const MAX_CUSTOMERS = 2000;
const MAX_REASON_LENGTH = 500;

interface ChannelChange {
  readonly channel: string;
  /** The release that must be rolling out. If it is not, the change fails. */
  readonly expected?: number;
}

export interface ChannelRequest extends ChannelChange {
  /** The name or number of the release. */
  readonly release: string;
  /** The share of the customers that get it. Without it and without `customers`, everybody does. */
  readonly percent?: number;
  /** The customers that get it, as their licenses name them, in addition to those named before. */
  readonly customers?: readonly string[];
}

export interface RolloutRequest extends ChannelChange {
  readonly action: 'pause' | 'resume' | 'abort';
  /** Why the rollout is paused. It is not published. */
  readonly reason?: string;
}

/**
 * Points a channel at a release, or starts, widens or completes a rollout. It creates the channel if necessary.
 * @throws HS-1790 if the release does not exist, or HS-1791 if the channel cannot take it.
 */
export async function setChannel(
  workspace: Workspace,
  passphrase: Secret | null,
  request: ChannelRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  const { channel: name, percent, customers = [] } = request;
  if (percent !== undefined && !(Number.isInteger(percent) && percent >= 0 && percent <= 100))
    throw new HyperSyncError(
      codes.invalidUsage,
      `--percent must be a whole number from 0 to 100, but it is ${percent}.`,
    );
  return changeReleases(workspace, passphrase, options, (state, { draft }) => {
    checkChannel(state, name);
    if (request.expected !== undefined) rolloutOf(state, request);
    const channel = findChannel(state, name) ?? { release: stableNumber(state), rollout: null };
    const named = requireRelease(state, request.release);
    const rolling = requireRelease(state, channel.rollout?.release ?? named.number);
    const record = isSameRelease(rolling, named) ? rolling : named;
    const current = requireRelease(state, channel.release);
    const isForAll = percent === 100 || (percent === undefined && customers.length === 0);
    checkOpenRollout(state, name, record);
    // A recall can leave a rollout with the contents that the channel already has. It is completed like any other.
    if (channel.rollout === null && isSameRelease(current, record)) {
      if (!isForAll)
        throw refusal(
          `Every host of ${name} already gets release ${releaseLabel(record)}.`,
          'Roll out another release.',
        );
      return findChannel(state, name) === null ? withChannelAt(draft, name, current) : draft;
    }
    checkPromotable(state, record, current);
    return isForAll ? withChannelAt(draft, name, record) : withRollout(draft, request, channel, record);
  });
}

/**
 * Pauses, resumes or aborts a channel's rollout.
 * @throws HS-1790 if the channel has none.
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
    if (action === 'abort') return withChannel(draft, channel, { release, rollout: null });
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
    if (findChannel(before, name) === null)
      throw new HyperSyncError(codes.releaseNotFound, `There is no channel ${JSON.stringify(name.slice(0, 40))}.`);
    const { [name]: _removed, ...channels } = before.channels ?? {};
    const state = artifactsIn(before)
      .filter((artifact) => artifact.channels?.includes(name) === true)
      .map((artifact) => ({ ...artifact, channels: (artifact.channels ?? []).filter((other) => other !== name) }))
      .reduce(withArtifact, { ...before, channels });
    return { state, artifacts: [] };
  });
}

function withRollout(
  draft: Draft,
  request: ChannelRequest,
  { release, rollout }: ChannelRecord,
  record: ReleaseRecord,
): Draft {
  const { state, now } = draft;
  requireIndexSupport(state, record);
  if (request.channel === STABLE) requireAllTiers(state, record);
  else requireIndexSupport(state, requireRelease(state, release));
  const old = rollout ?? {
    release: record.number,
    earlier: [],
    percent: 0,
    customers: [],
    salt: toHex(systemRandom.bytes(16)),
    paused: false,
    reason: null,
  };
  const customers = [...new Set([...old.customers, ...(request.customers ?? [])])].sort();
  if (customers.length > MAX_CUSTOMERS)
    throw refusal(`A rollout can name at most ${MAX_CUSTOMERS} customers.`, 'Use --percent instead.');
  const percent = request.percent ?? old.percent;
  if (rollout !== null && percent === old.percent && customers.length === old.customers.length) return draft;
  return withChannel(draft, request.channel, {
    release,
    rollout: { ...old, percent, customers, changed: new Date(now).toISOString() },
  });
}

function isSameRelease(a: ReleaseRecord, b: ReleaseRecord): boolean {
  return (a.copyOf ?? a.number) === (b.copyOf ?? b.number);
}

/** Refuses to replace or widen a rollout in passing. */
function checkOpenRollout(state: CatalogState, name: string, record: ReleaseRecord): void {
  const rollout = findChannel(state, name)?.rollout ?? null;
  if (rollout === null) return;
  const rolling = requireRelease(state, rollout.release);
  const subject = `The rollout of release ${releaseLabel(rolling)} to ${name}`;
  if (rollout.earlier.includes(record.number))
    throw refusal(
      `A recall has replaced release ${releaseLabel(record)} by release ${rolling.number} in ${name}.`,
      `Continue the rollout with release ${rolling.number}.`,
    );
  if (!isSameRelease(rolling, record))
    throw refusal(`${subject} is still open.`, `Complete it, or run hyper-publish channel abort ${name} first.`);
  if (rollout.paused)
    throw refusal(
      `${subject} is paused${rollout.reason === null ? '' : ` (${rollout.reason})`}.`,
      `To continue it, run hyper-publish channel resume ${name} first.`,
    );
}

/** Refuses a retired release, and one that would bring a yanked version to the channel. */
function checkPromotable(state: CatalogState, record: ReleaseRecord, current: ReleaseRecord): void {
  const label = releaseLabel(record);
  if (record.retired)
    throw refusal(`Release ${label} is retired.`, `Run hyper-publish release retire ${record.number} --undo first.`);
  const yanked = Object.entries(record.packages).find(
    ([name, [version]]) => current.packages[name]?.[0] !== version && yankLevel(state, name, version) > 0,
  );
  if (yanked === undefined) return;
  const [name, [version]] = yanked;
  throw refusal(
    `Release ${label} contains ${name}@${version}, which is yanked.`,
    'Choose another release, or undo the yank with --level none.',
  );
}

function rolloutOf(
  state: CatalogState,
  { channel, expected }: ChannelChange,
): ChannelRecord & { readonly rollout: RolloutRecord } {
  const { release, rollout } = findChannel(state, channel) ?? { release: 0, rollout: null };
  if (rollout === null)
    throw new HyperSyncError(
      codes.releaseNotFound,
      `The channel ${JSON.stringify(channel.slice(0, 40))} has no rollout.`,
    );
  if (expected === undefined || expected === rollout.release) return { release, rollout };
  throw refusal(`${channel} is rolling out release ${rollout.release}, not ${expected}.`, 'Run the command again.');
}

function refusal(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.releaseRefused, message, { hint });
}
