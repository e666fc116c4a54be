import { plural, quoted, sentence } from '@hypersync/web/format';
import type { Health } from '@hypersync/web/health';
import type { EnvironmentStatus } from '../protocol/messages.ts';

/** Returns the most urgent fact about an environment. */
export function summarize(status: EnvironmentStatus): Health {
  const { leader, splitBrain, activePeers, stalePeers, unheardPeers = 0, nodes } = status;
  if (splitBrain !== null) {
    const reason = `The nodes ${quoted(splitBrain.nodes)} have acted as the leader at the same time.`;
    return { state: 'down', headline: 'The environment has a split brain.', reason };
  }
  if (leader === null) return { state: 'down', headline: 'No node leads.', reason: 'Deploys are refused.' };
  const holder = nodes.find(({ role }) => role === 'leader');
  if (holder?.isResponsive === false) {
    const silence = holder.health === 'unheard' ? 'not been heard since the forge started' : 'stopped polling';
    const headline = `The leader "${leader}" has ${silence}.`;
    return { state: 'degraded', headline, reason: 'The forge names it as the leader until it is stale or replaced.' };
  }
  // Agents look for an engine by default, also in an environment that runs no containers.
  const usesEngines = Boolean(status.deploys?.length) || nodes.some(({ engine }) => engine === 'available');
  const active = nodes.filter(({ health }) => health === 'active');
  const withoutEngine = usesEngines ? active.filter(({ engine }) => engine === 'unavailable').length : 0;
  const troubles = [
    counted(stalePeers, 'is', 'are', 'stale'),
    counted(unheardPeers, 'has', 'have', 'not been heard since the forge started'),
    counted(active.filter(({ isResponsive }) => isResponsive === false).length, 'has', 'have', 'stopped polling'),
    counted(withoutEngine, 'has', 'have', 'no working container engine'),
  ].flat();
  const headline = `Node "${leader}" leads.`;
  if (troubles.length > 0) return { state: 'degraded', headline, reason: troubles.join(' ') };
  return { state: 'healthy', headline, reason: counted(activePeers, 'is', 'are', 'active').join('') };
}

/** Returns a sentence about a number of nodes, or none if the number is zero. */
function counted(count: number, singular: string, pluralVerb: string, rest: string): string[] {
  return count === 0 ? [] : [sentence(`${plural(count, `node ${singular}`, `nodes ${pluralVerb}`)} ${rest}.`)];
}
