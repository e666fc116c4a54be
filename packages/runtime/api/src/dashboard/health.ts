import { ago, plural, quoted, word } from '@hypersync/web/format';
import { titleOf, type Cluster, type FeedState } from './feed.ts';
import { leaderOf } from './members.ts';
import { activeUpgrade, describeUpgrade } from './upgrade.ts';

/** Summary of the cluster's health, shown in the banner. */
export interface Health {
  readonly state: 'healthy' | 'degraded' | 'down' | 'unknown';
  /** One sentence that states the condition. */
  readonly headline: string;
  /** One or two sentences with the reason. */
  readonly reason: string;
}

/** Age in ms after which data counts as stale. */
export const FRESH_MS = 4000;

/** Assesses the cluster's health. Stale data is never reported as healthy. */
export function assess(known: FeedState, now: number): Health {
  const { cluster, heardAt, problem } = known;
  const silent = heardAt === null ? Number.POSITIVE_INFINITY : now - heardAt;
  if (silent > FRESH_MS)
    return {
      state: 'unknown',
      headline: heardAt === null ? 'The node has not responded yet.' : `The node has not responded for ${ago(silent)}.`,
      reason: heardAt === null ? 'The dashboard retries every second.' : 'The data below is from its last response.',
    };
  if (problem !== null)
    return { state: 'unknown', headline: `${problem.title}.`, reason: `${problem.detail} ${problem.hint}` };
  if (cluster === null) return { state: 'unknown', headline: 'The node has not responded yet.', reason: '' };
  return assessCluster(cluster, known);
}

/** Puts the node's own judgement into words. */
function assessCluster(cluster: Cluster, known: FeedState): Health {
  const { mayStillFail, members, health, migrationTarget: target } = cluster;
  const down = health.members.filter(({ state }) => state !== 'up').map(({ id }) => id);
  if (health.reason !== null) return { state: 'down', ...describeOutage(cluster, health.reason, down) };
  const summary = describeCluster(cluster, titleOf(known, cluster.mechanism.id));
  const spare =
    mayStillFail === 0
      ? 'The cluster cannot tolerate another failure'
      : `The cluster tolerates ${plural(mayStillFail, 'more failure', 'more failures')}`;
  const upgrade = activeUpgrade(cluster);
  if (upgrade !== null) {
    const { headline, reason } = describeUpgrade(upgrade);
    return { state: 'degraded', headline, reason: `${reason} ${summary}. ${spare}.`.trim() };
  }
  if (target !== null && (cluster.migration !== 'draining' || down.length === 0))
    return {
      state: 'degraded',
      headline: `The cluster is migrating to ${titleOf(known, target.mechanism)}.`,
      reason: `${summary}. Members ready for epoch ${target.epoch}: ${target.members.filter(({ ready }) => ready).length} of ${target.members.length}.`,
    };
  if (down.length > 0)
    return {
      state: 'degraded',
      headline: `The cluster is running without ${down.length === 1 ? 'node' : 'nodes'} ${quoted(down)}.`,
      reason: `${summary}. ${spare}.`,
    };
  if (mayStillFail === 0 && members.length > 1)
    return {
      state: 'degraded',
      headline: 'The cluster is running.',
      reason: `${summary}. The cluster cannot tolerate a failure.`,
    };
  return { state: 'healthy', headline: 'The cluster is healthy.', reason: `${summary}. ${spare}.` };
}

function describeOutage(
  { node, fault }: Cluster,
  { kind, message }: NonNullable<Cluster['health']['reason']>,
  down: readonly string[],
): Omit<Health, 'state'> {
  switch (kind) {
    case 'removed':
      return { headline: `Node "${node}" was removed from the cluster.`, reason: message };
    case 'not-running':
      return {
        headline: `The mechanism on node "${node}" is not running.`,
        reason: fault === null ? message : `${fault.code}: ${fault.message}`,
      };
    case 'stalled':
      return { headline: `Node "${node}" is stalled.`, reason: message };
    case 'no-quorum':
      return { headline: 'The cluster has lost its quorum.', reason: `Too many members are down: ${quoted(down)}.` };
    case 'behind':
      return { headline: `Node "${node}" is behind the cluster.`, reason: message };
    case 'waiting':
      return { headline: 'The cluster is not making decisions.', reason: message };
  }
}

function describeCluster(cluster: Cluster, title: string): string {
  const { members } = cluster.health;
  const up = members.filter(({ state }) => state === 'up').length;
  const all = `${up === members.length ? '' : `${word(up)} of `}${plural(members.length, 'member', 'members')}`;
  const leader = leaderOf(cluster);
  return leader === null ? `${title} is running on ${all}` : `${title} is running on ${all}, led by node "${leader}"`;
}
