import { plural, quoted, sentence } from '@hypersync/web/format';
import type { EnvironmentStatus } from '../protocol/messages.ts';

/** What the banner says. The state selects its style. */
export interface Summary {
  readonly state: 'healthy' | 'degraded' | 'down' | 'unknown';
  readonly headline: string;
  readonly reason: string;
}

/** Returns the most urgent fact about an environment. `isCurrent` says whether the last poll succeeded. */
export function summarize(status: EnvironmentStatus | undefined, isCurrent: boolean): Summary {
  if (!isCurrent)
    return { state: 'unknown', headline: 'The forge does not respond.', reason: 'This page may be out of date.' };
  if (status === undefined) return { state: 'degraded', headline: 'No agent has reported yet.', reason: '' };
  const { leader, splitBrain, activePeers, stalePeers } = status;
  if (splitBrain !== null) {
    const reason = `The nodes ${quoted(splitBrain.nodes)} have acted as the leader at the same time.`;
    return { state: 'down', headline: 'The environment has a split brain.', reason };
  }
  if (leader === null) return { state: 'down', headline: 'No node leads.', reason: 'Deploys are refused.' };
  const headline = `Node "${leader}" leads.`;
  if (stalePeers > 0)
    return { state: 'degraded', headline, reason: sentence(`${plural(stalePeers, 'node is', 'nodes are')} stale.`) };
  const withoutEngine = status.nodes.filter(({ engine }) => engine === 'unavailable').length;
  // Agents look for an engine by default, also in an environment that runs no containers.
  const usesEngines = Boolean(status.deploys?.length) || status.nodes.some(({ engine }) => engine === 'available');
  if (usesEngines && withoutEngine > 0) {
    const reason = sentence(`${plural(withoutEngine, 'node has', 'nodes have')} no working container engine.`);
    return { state: 'degraded', headline, reason };
  }
  return { state: 'healthy', headline, reason: sentence(`${plural(activePeers, 'node is', 'nodes are')} active.`) };
}
