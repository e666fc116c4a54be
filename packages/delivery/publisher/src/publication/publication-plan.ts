/** @file The plan of a change, and its text for people. */
import { STABLE, type TierId } from '@hypersync/manifest';
import type { ChannelStatus } from '../releases/history.ts';

/** A package's version in one tier, before and after a publication. */
export interface TierChange {
  readonly package: string;
  readonly from: string | null;
  readonly to: string;
  /** Whether `to` is yanked, which happens only if every stable version is. */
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
}

/** Formats a plan as a table. The packages of new tiers are listed once, because tiers share them. */
export function formatPlan(plan: PublicationPlan): string {
  const { release, tiers, channels = [], details = [] } = plan;
  const lines = [`Release ${release.from} -> ${release.to}`, ...tiers.flatMap(tierLines), ...summarizeNewTiers(plan)];
  return [...lines, ...channels.flatMap(channelLines), ...details].join('\n');
}

/** Describes what the hosts of a channel get. */
export function describeChannel({ release, rollout }: ChannelStatus): string {
  if (rollout === null) return `release ${release}`;
  const { percent, customers, paused, reason } = rollout;
  const names = customers.length > 5 ? `${customers.length} named customers` : customers.join(', ');
  const reach = [...(percent > 0 || names === '' ? [`${percent} %`] : []), ...(names === '' ? [] : [names])].join(
    ' and ',
  );
  const pause = reason === null ? ', paused' : `, paused: ${reason}`;
  return `release ${release}, and release ${rollout.release} for ${reach}${paused ? pause : ''}`;
}

function tierLines(tier: TierOutlook): readonly string[] {
  if (tier.status === 'unclaimed')
    return [`  ${tier.title.padEnd(12)} not published: lacks ${tier.missing.join(', ')}`];
  const listed = tier.packages.filter(({ withdrawn, from, to }) => withdrawn || (tier.status !== 'new' && from !== to));
  const width = Math.max(...listed.map((change) => change.package.length));
  const changes = listed.map((change) => {
    const move = change.from === null ? `+ ${change.to}` : `${change.from} -> ${change.to}`;
    const end = change.withdrawn ? '  (yanked, and no other version is available)' : '';
    return `${change.package.padEnd(width)} ${move}${end}`;
  });
  const heading = `  ${tier.title.padEnd(12)} ${tier.status}, ${tier.packages.length} packages`;
  return [heading, ...[...changes, ...(tier.details ?? [])].map((line) => `      ${line}`)];
}

function channelLines({ channel, from, to, moves }: ChannelOutlook): readonly string[] {
  if (to === null) return [`The channel ${channel} is removed.`];
  const lines = [
    `Channel ${channel}: ${describeChannel(to)}${from === null ? ' (a new channel)' : ` (was ${describeChannel(from)})`}`,
  ];
  for (const move of moves) {
    // The table above already shows what changes for all of stable.
    if (move.tiers.length === 0 || (channel === STABLE && move.from === from?.release && move.to === to.release))
      continue;
    lines.push(`From release ${move.from} to release ${move.to} in ${channel}`, ...move.tiers.flatMap(tierLines));
  }
  return lines;
}

/** Names the packages of all new tiers, with one line for each version. */
function summarizeNewTiers({ tiers }: PublicationPlan): readonly string[] {
  const changes = tiers.filter(({ status }) => status === 'new').flatMap(({ packages }) => packages);
  if (changes.length === 0) return [];
  const lines = [...Map.groupBy(changes, ({ to }) => to)].map(([version, sameVersion]) => {
    const names = new Set(sameVersion.map((change) => change.package.replace(/^@hypersync\/(mechanism-)?/, '')));
    return `  ${version.padEnd(12)} ${[...names].join(', ')}`;
  });
  return ['Packages of the new tiers', ...lines];
}
