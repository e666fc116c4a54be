import type { ComplianceOptions, SmallWorld } from '@hypersync/testkit/consensus';

const NOTHING = { proposals: 0, timeouts: 0 } as const;

/** Scenarios in which a client proposes to a follower, and the leader sends one or two conflicting messages. */
const EQUIVOCATING_LEADER: readonly SmallWorld[] = [1, 2].map((lies) => ({
  nodes: 4,
  order: 'prompt',
  proposers: [1],
  budget: { ...NOTHING, proposals: 1, lies },
}));

/**
 * Returns the scenarios for `npm run explore`: the mechanism's own, or else a default set. With three crash-tolerant
 * nodes, the defaults include all orders that FIFO links allow. A decision among four Byzantine nodes takes too many
 * messages for that, so only bounded deviations from the sending order are explored.
 */
export function worldsOf({ plugin, worlds }: ComplianceOptions): readonly SmallWorld[] {
  if (worlds !== undefined) return worlds;
  const { faults, guarantee } = plugin.descriptor;
  const nodes = Math.max(faults.minNodes, faults.model === 'byzantine' ? 4 : 3);
  const everyOrder = [
    { proposals: 2 },
    { timeouts: 1, proposals: 1 },
    { timeouts: 1, losses: 1 },
    { timeouts: 1, crashes: 1 },
  ];
  const usualOrder = [
    { proposals: 2 },
    { proposals: 1, late: 1 },
    { timeouts: 3, late: 1 },
    { timeouts: 3, proposals: 1, losses: 1 },
    { timeouts: 1, proposals: 1, crashes: 1 },
    { proposals: 1, stops: 1 },
  ];
  const world = (order: 'links' | 'prompt') => (budget: SmallWorld['budget']) => {
    return { nodes, order, proposers: [0], budget: { ...NOTHING, ...budget } };
  };
  const leaderMayLie = faults.model === 'byzantine' && guarantee === 'total-order';
  return [
    ...(nodes === 3 ? everyOrder.map(world('links')) : []),
    ...usualOrder.map(world('prompt')),
    ...(leaderMayLie ? EQUIVOCATING_LEADER : []),
  ];
}
