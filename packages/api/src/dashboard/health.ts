import type { Cluster } from './api-types.ts';
import { ago, plural, quoted } from './format.ts';
import { titleOf, type Known } from './feed.ts';

/** Summary of the cluster's health, shown in the banner. */
export interface Verdict {
  readonly state: 'well' | 'careful' | 'ill' | 'unknown';
  /** One sentence that states the condition. */
  readonly headline: string;
  /** One or two sentences with the reason. */
  readonly because: string;
}

/** Age in ms after which data counts as stale. */
export const FRESH_MS = 4000;

/** Assesses the cluster's health. Stale data is never reported as healthy. */
export function judge(known: Known, now: number): Verdict {
  const { cluster, heardAt, problem } = known;
  const silent = heardAt === null ? Number.POSITIVE_INFINITY : now - heardAt;
  if (silent > FRESH_MS)
    return {
      state: 'unknown',
      headline: heardAt === null ? 'The node has not responded yet.' : `The node has not responded for ${ago(silent)}.`,
      because: heardAt === null ? 'The dashboard retries every second.' : 'The data below is from its last response.',
    };
  if (problem !== null)
    return { state: 'unknown', headline: `${problem.title}.`, because: `${problem.detail} ${problem.hint}` };
  if (cluster === null) return { state: 'unknown', headline: 'The node has not responded yet.', because: '' };
  return judgeCluster(cluster, reignOf(cluster, titleOf(known, cluster.mechanism.id)));
}

function judgeCluster(cluster: Cluster, reign: string): Verdict {
  const { fault, mayStillFail, members, status, migration, node } = cluster;
  const away = members.filter(({ peer }) => peer?.connected === false).map(({ id }) => id);
  if (fault !== null)
    return {
      state: 'ill',
      headline: `The mechanism on node "${node}" is not running.`,
      because: `${fault.code}: ${fault.message}`,
    };
  if (mayStillFail < 0)
    return {
      state: 'ill',
      headline: 'The cluster has lost its quorum.',
      because: `Too many members are unreachable: ${quoted(away)}.`,
    };
  if (status?.ready !== true)
    return {
      state: 'ill',
      headline: 'The cluster is not making decisions.',
      because: `Node "${node}" has no leader or cannot reach a quorum.`,
    };
  if (migration !== 'idle')
    return { state: 'careful', headline: 'The cluster is migrating to a new epoch.', because: `${reign}.` };
  const spare = `The cluster tolerates ${plural(mayStillFail, 'more failure', 'more failures')}`;
  if (away.length > 0)
    return {
      state: 'careful',
      headline: `The cluster is running without ${away.length === 1 ? 'node' : 'nodes'} ${quoted(away)}.`,
      because: `${reign}. ${spare}.`,
    };
  if (mayStillFail === 0 && members.length > 1)
    return {
      state: 'careful',
      headline: 'The cluster is running.',
      because: `${reign}. The cluster cannot tolerate a failure.`,
    };
  return { state: 'well', headline: 'The cluster is healthy.', because: `${reign}. ${spare}.` };
}

function reignOf({ leader, members }: Cluster, title: string): string {
  const all = plural(members.length, 'member', 'members');
  return leader === null ? `${title} is running on ${all}` : `${title} is running on ${all}, led by node "${leader}"`;
}
