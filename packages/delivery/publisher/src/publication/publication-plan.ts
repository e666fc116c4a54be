/** @file The plan of a change, and its text for people. */
import { STABLE, type TierId } from '@hypersync/manifest';
import { nameList } from '../licenses/name-text.ts';
import type { ChannelStatus, NamedRelease } from '../releases/history.ts';
import { shortName } from './package-names.ts';

/** A package's version in one tier, before and after a publication. */
export interface TierChange {
  readonly package: string;
  readonly from: string | null;
  readonly to: string;
  /** Whether `to` is yanked, which happens only if its release line has no other version. */
  readonly withdrawn: boolean;
}

/** What one tier will contain after a publication. */
export interface TierOutlook {
  readonly tier: TierId;
  readonly title: string;
  /** `unclaimed` means that the tier is not published because it lacks the packages in `missing`. */
  readonly status: 'new' | 'changed' | 'unchanged' | 'unclaimed';
  readonly missing: readonly string[];
  readonly packages: readonly TierChange[];
  /** The removed packages and the changed limits and settings, one line each. */
  readonly details?: readonly string[];
}

/** A channel before and after a change. Null means that it does not exist. */
export interface ChannelOutlook {
  readonly channel: string;
  readonly from: ChannelStatus | null;
  readonly to: ChannelStatus | null;
  /** The tiers that change for the hosts that the channel's release or its rollout reaches. */
  readonly moves: readonly { readonly from: number; readonly to: number; readonly tiers: readonly TierOutlook[] }[];
}

/** What a change does. It is reported before anything is written. */
export interface PublicationPlan {
  /** The highest release number. */
  readonly release: { readonly from: number; readonly to: number };
  /** The newly published versions, as `name@version`. */
  readonly added: readonly string[];
  /** What each tier will contain for all of `stable`. */
  readonly tiers: readonly TierOutlook[];
  /** The channels that change. */
  readonly channels?: readonly ChannelOutlook[];
  /** All other changes, such as yanks and revoked licenses, one line each. */
  readonly details?: readonly string[];
  /** What the vendor may not have intended, such as a fix that a channel loses. `formatPlan` leaves them out. */
  readonly warnings?: readonly string[];
}

/** Formats what a plan changes. The packages of new tiers are listed once, because tiers share them. */
export function formatPlan(plan: PublicationPlan): string {
  const { release, tiers, channels = [], details = [] } = plan;
  const changed = formatTiers(tiers.filter(({ status }) => status === 'new' || status === 'changed'));
  // The first publication has no earlier release of stable to compare with.
  const isInChannel = channels.some(({ channel, from }) => channel === STABLE && from !== null);
  const first = isInChannel || changed.length === 0 ? [] : [`Release ${release.from} -> ${release.to}`, ...changed];
  const lines = [...first, ...channels.flatMap(channelLines), ...summarizeNewTiers(plan), ...details];
  const unpublished = tiers
    .filter(({ status }) => status === 'unclaimed')
    .map(({ title, missing }) => `  ${title.padEnd(12)} not published: lacks ${missing.join(', ')}`);
  return [...(lines.length > 0 ? lines : ['No release or channel changes.']), ...unpublished].join('\n');
}

/** Returns one line of text for each channel, with its release and any rollout. */
export function describeChannels(channels: Readonly<Record<string, ChannelStatus>>): readonly string[] {
  return Object.entries(channels).map(([name, channel]) => `Channel ${name}: ${describeChannel(channel)}`);
}

/** Describes what the hosts of a channel get. */
function describeChannel(channel: ChannelStatus): string {
  const { rollout } = channel;
  if (rollout === null) return describeRelease(channel);
  const { percent, customers, paused, reason } = rollout;
  const names = customers.length > 5 ? `${customers.length} named customers` : nameList(customers);
  const reach = [...(percent > 0 || names === '' ? [`${percent} %`] : []), ...(names === '' ? [] : [names])].join(
    ' and ',
  );
  const pause = reason === null ? ', paused' : `, paused: ${reason}`;
  return `${describeRelease(channel)}, and ${describeRelease(rollout)} for ${reach}${paused ? pause : ''}`;
}

function describeRelease({ release, name, basedOn }: NamedRelease): string {
  if (name !== undefined) return `release ${release} (${name})`;
  return basedOn === undefined ? `release ${release}` : `release ${release} (based on ${basedOn})`;
}

/** Formats what changes in each tier. Tiers with the same changes share their rows. */
export function formatTiers(tiers: readonly TierOutlook[]): readonly string[] {
  const groups = Map.groupBy(
    tiers.filter(({ status }) => status !== 'new'),
    (tier) => tierRows(tier).join('\n'),
  );
  const added = tiers.filter(({ status }) => status === 'new');
  return [
    ...[...groups].flatMap(([rows, same]) => [`  ${same.map(({ title }) => title).join(', ')}`, rows]),
    ...added.flatMap((tier) => [`  ${tier.title.padEnd(12)} new, ${tier.packages.length} packages`, ...tierRows(tier)]),
  ];
}

function tierRows({ status, packages, details = [] }: TierOutlook): readonly string[] {
  const listed = packages.filter(({ withdrawn, from, to }) => (status === 'new' ? withdrawn : from !== to));
  const width = Math.max(...listed.map((change) => change.package.length));
  const changes = listed.map((change) => {
    const move = change.from === null ? `+ ${change.to}` : `${change.from} -> ${change.to}`;
    return `${change.package.padEnd(width)} ${move}${change.withdrawn ? '  (recalled)' : ''}`;
  });
  return [...changes, ...details].map((line) => `      ${line}`);
}

function channelLines({ channel, from, to, moves }: ChannelOutlook): readonly string[] {
  if (to === null) return [`The channel ${channel} is removed.`];
  const earlier = from === null ? ' (a new channel)' : `; it had ${describeChannel(from)}`;
  const rows = moves
    .filter(({ tiers }) => tiers.length > 0)
    .flatMap((move) => [`From release ${move.from} to release ${move.to} in ${channel}`, ...formatTiers(move.tiers)]);
  return [`Channel ${channel}: ${describeChannel(to)}${earlier}`, ...rows];
}

/** Names the packages of all new tiers, with one line for each version. */
function summarizeNewTiers({ tiers }: PublicationPlan): readonly string[] {
  const changes = tiers.filter(({ status }) => status === 'new').flatMap(({ packages }) => packages);
  if (changes.length === 0) return [];
  const lines = [...Map.groupBy(changes, ({ to }) => to)].map(([version, sameVersion]) => {
    const names = new Set(sameVersion.map((change) => shortName(change.package)));
    return `  ${version.padEnd(12)} ${[...names].join(', ')}`;
  });
  return ['Packages of the new tiers', ...lines];
}
