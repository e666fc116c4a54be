import { ago } from '@hypersync/web/format';
import type { Health } from '@hypersync/web/health';
import { titleOf, type FeedState } from './feed.ts';
import { viewOf, type Cluster, type ClusterView } from './status/cluster-view.ts';

/** Age in ms after which data counts as stale. */
export const FRESH_MS = 4000;

/** Returns the view of a cluster, with the display names of the mechanisms. */
export function viewIn(known: FeedState, cluster: Cluster): ClusterView {
  return viewOf(cluster, (id) => titleOf(known, id));
}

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
  return viewIn(known, cluster).health;
}
