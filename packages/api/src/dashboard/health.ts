import type { Cluster } from './api-types.ts';
import { ago, plural, quoted } from './format.ts';
import { titleOf, type FeedState } from './feed.ts';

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
  return assessCluster(cluster, describeCluster(cluster, titleOf(known, cluster.mechanism.id)));
}

function assessCluster(cluster: Cluster, summary: string): Health {
  const { fault, mayStillFail, members, status, migration, node } = cluster;
  const unreachable = members.filter(({ peer }) => peer?.connected === false).map(({ id }) => id);
  if (fault !== null)
    return {
      state: 'down',
      headline: `The mechanism on node "${node}" is not running.`,
      reason: `${fault.code}: ${fault.message}`,
    };
  if (mayStillFail < 0)
    return {
      state: 'down',
      headline: 'The cluster has lost its quorum.',
      reason: `Too many members are unreachable: ${quoted(unreachable)}.`,
    };
  if (status?.ready !== true)
    return {
      state: 'down',
      headline: 'The cluster is not making decisions.',
      reason: `Node "${node}" has no leader or cannot reach a quorum.`,
    };
  if (migration !== 'idle')
    return { state: 'degraded', headline: 'The cluster is migrating to a new epoch.', reason: `${summary}.` };
  const spare = `The cluster tolerates ${plural(mayStillFail, 'more failure', 'more failures')}`;
  if (unreachable.length > 0)
    return {
      state: 'degraded',
      headline: `The cluster is running without ${unreachable.length === 1 ? 'node' : 'nodes'} ${quoted(unreachable)}.`,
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

function describeCluster({ leader, members }: Cluster, title: string): string {
  const all = plural(members.length, 'member', 'members');
  return leader === null ? `${title} is running on ${all}` : `${title} is running on ${all}, led by node "${leader}"`;
}
