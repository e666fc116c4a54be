/** @file Gives an existing release to a channel, or to a part of its hosts. */
import { shellWord, systemRandom, toHex } from '@hypersync/base';
import { releaseLabel, STABLE } from '@hypersync/manifest';
import { shortId } from '../publication/package-names.ts';
import { compareVersions, isBlocked, isYanked, type CatalogState } from '../tree/catalog-state.ts';
import { requireAllTiers, requireIndexSupport, withChannelAt, withRolloutAt } from './advance-channel.ts';
import { readLineup, withChannel, type Draft } from './draft.ts';
import { findChannel, formerReleases, refusal, requireCorrected, requireRelease, stableNumber } from './history.ts';
import { versionIn } from './release-lines/ancestry.ts';
import { guardFixes, guardFormerHosts, keepingCommand, withFixesOf, type Move } from './release-lines/guard-fixes.ts';
import { isSameLineup } from './lineup.ts';
import type { ReleaseRecord, RolloutRecord } from './records.ts';

const MAX_CUSTOMERS = 2000;

/** The release that a channel gets, and which of the channel's hosts get it. */
export interface Promotion {
  readonly channel: string;
  /** The name or number of the release. */
  readonly release: string;
  /** The share of the customers that get the release. Without `percent` and `customers`, every host gets it. */
  readonly percent?: number;
  /** The customers to add to the rollout, spelled as in their licenses. */
  readonly customers?: readonly string[];
  /** Promotes a new release that also has the later fixes of the channel's release, or of the named one. */
  readonly keepFixes?: boolean | string;
  /** Consents to dropping versions and settings that the channel has, and to bypassing a required release. */
  readonly dropFixes?: boolean;
}

/** Points the channel at the release, or starts, widens or completes its rollout. */
export function withPromotion(start: Draft, request: Promotion): Draft {
  const { state } = start;
  const { channel: name, percent, customers = [], keepFixes = false } = request;
  const channel = findChannel(state, name);
  const rollout = channel?.rollout ?? null;
  const current = requireRelease(state, channel?.release ?? stableNumber(state));
  const isForAll = percent === 100 || (percent === undefined && customers.length === 0);
  const named = requireCorrected(state, request.release);
  const wanted = rollout === null ? named : continuedRelease(start, request, rollout, named);
  if (wanted.retired && !isSameRelease(current, wanted))
    throw refusal(
      `Release ${releaseLabel(wanted)} is retired.`,
      `Run hyper-publish release retire ${wanted.number} --undo first.`,
    );
  const hasConsent = request.dropFixes === true;
  const source =
    typeof keepFixes === 'string' ? requireRelease(state, keepFixes) : (formerReleases(state, name).at(-1) ?? current);
  const { draft, record } = keepFixes === false ? { draft: start, record: wanted } : withFixesOf(start, source, wanted);
  // A recall can leave a rollout with the contents that the channel already has. It is completed like any other.
  if (rollout === null && isSameRelease(current, record)) {
    if (!isForAll)
      throw refusal(`Every host of ${name} already gets release ${releaseLabel(record)}.`, 'Roll out another release.');
    if (channel !== null) return draft;
    return withChannelAt(guardFormerHosts(draft, { channel: name, record: current, hasConsent }), name, current);
  }
  const reach = isForAll ? [] : reachOf(request);
  const move = {
    channel: name,
    current,
    record,
    named: wanted,
    reach,
    hasConsent,
    accepted: rollout?.dropped,
  };
  checkYanked(state, move);
  // A channel that starts with a rollout gives its other hosts the release of stable.
  const based = isForAll ? draft : guardFormerHosts(draft, { channel: name, record: current, hasConsent });
  const checked = channel === null ? { draft: guardFormerHosts(based, move), accepted: [] } : guardFixes(draft, move);
  if (isForAll) return withChannelAt(checked.draft, name, record);
  requireIndexSupport(state, record);
  if (name === STABLE) requireAllTiers(state, record);
  else requireIndexSupport(state, current);
  const next = {
    ...widened(rollout ?? newRollout(wanted, draft.now), request, draft.now),
    ...(checked.accepted.length > 0 && { dropped: checked.accepted }),
  };
  return withRolloutAt(withChannel(checked.draft, name, { release: current.number, rollout: next }), name, record);
}

function newRollout({ number }: ReleaseRecord, now: number): RolloutRecord {
  return {
    release: number,
    earlier: [],
    percent: 0,
    customers: [],
    salt: toHex(systemRandom.bytes(16)),
    paused: false,
    reason: null,
    changed: new Date(now).toISOString(),
  };
}

function widened(old: RolloutRecord, request: Promotion, now: number): RolloutRecord {
  const customers = [...new Set([...old.customers, ...(request.customers ?? [])])].sort();
  if (customers.length > MAX_CUSTOMERS)
    throw refusal(`A rollout can name at most ${MAX_CUSTOMERS} customers.`, 'Use --percent instead.');
  const percent = request.percent ?? old.percent;
  if (percent === old.percent && customers.length === old.customers.length) return old;
  return { ...old, percent, customers, changed: new Date(now).toISOString() };
}

function reachOf({ percent, customers = [] }: Promotion): readonly string[] {
  return [
    ...(percent === undefined ? [] : [`--percent ${percent}`]),
    ...customers.map((customer) => `--customer ${shellWord(customer)}`),
  ];
}

function isSameRelease(a: ReleaseRecord, b: ReleaseRecord): boolean {
  return (a.copyOf ?? a.number) === (b.copyOf ?? b.number);
}

/**
 * Returns the release of an open rollout, if `named` is that release or a predecessor that a hotfix has replaced.
 * Throws HS-1791 if `named` is another release, or if the rollout is paused.
 */
function continuedRelease(
  draft: Draft,
  request: Promotion,
  rollout: RolloutRecord,
  named: ReleaseRecord,
): ReleaseRecord {
  const { state } = draft;
  const { channel } = request;
  const rolling = requireRelease(state, rollout.release);
  const subject = `The rollout of release ${releaseLabel(rolling)} to ${channel}`;
  const command = [`hyper-publish channel set ${channel} ${rolling.number}`, ...reachOf(request)].join(' ');
  if (rollout.earlier.includes(named.number)) {
    const hasLost = Object.entries(named.packages).some(
      ([name, [version]]) =>
        compareVersions(versionIn(rolling, name) ?? version, version) < 0 && isYanked(state, name, version),
    );
    if (hasLost)
      throw refusal(
        `A recall has replaced release ${releaseLabel(named)} by release ${rolling.number} in ${channel}.`,
        `Continue the rollout with that release: ${command}`,
      );
  } else if (!isSameLineup(readLineup(draft, rolling), readLineup(draft, named))) {
    throw refusal(
      `${subject} is still open.`,
      `Complete it, or abort it first: hyper-publish channel abort ${channel}`,
    );
  }
  if (rollout.paused)
    throw refusal(
      `${subject} is paused${rollout.reason === null ? '' : ` (${rollout.reason})`}.`,
      `To continue it, first run: hyper-publish channel resume ${channel}`,
    );
  return rolling;
}

/** Refuses to bring a yanked version to the channel. Consent covers the levels at which hosts can still install it. */
function checkYanked(state: CatalogState, move: Move): void {
  const { current, record, hasConsent, accepted = [] } = move;
  for (const [name, [version]] of Object.entries(record.packages)) {
    const own = versionIn(current, name);
    if (own === version || !isYanked(state, name, version)) continue;
    const hasFix = own !== undefined && !isYanked(state, name, own);
    const canConsent = hasFix && !isBlocked(state, name, version);
    if (canConsent && (hasConsent || accepted.includes(shortId({ name, version: own })))) continue;
    const consent = canConsent ? 'To go on with the recalled version, add --drop-fixes. ' : '';
    const hint =
      hasFix && findChannel(state, move.channel) !== null
        ? `${consent}To keep ${shortId({ name, version: own })} instead, run:\n  ${keepingCommand(state, move)}`
        : `Choose another release, or publish a fix by name with --from ${record.number} --channel ${move.channel}.`;
    throw refusal(`Release ${releaseLabel(record)} contains ${name}@${version}, which is recalled.`, hint);
  }
}
