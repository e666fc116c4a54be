import type { ComplianceOptions } from '@hypersync/testkit/consensus';
import plugin from '../src/index.ts';
import { tagsGrow } from './invariants.ts';

const NOTHING = { proposals: 0, timeouts: 0, crashes: 0, losses: 0 } as const;

/**
 * The simulator crashes as many members as the descriptor allows. With `faultyStores`, that is one too many for an odd
 * cluster size, so this variant is used only with even sizes.
 */
const validateConfig: typeof plugin.validateConfig = (config, nodes) => {
  const isOdd = nodes % 2 === 1 && (config['faultyStores'] ?? 0) !== 0;
  const reason = 'fewer may be away than the descriptor says';
  return isOdd
    ? [{ key: 'faultyStores', allowed: 'an even number of members', reason }]
    : plugin.validateConfig(config, nodes);
};

/** Simulation options shared by the compliance suite, the long runs, the planted bugs and the explorer. */
export const simulation: ComplianceOptions<'register'> = {
  plugin: { ...plugin, validateConfig },
  config: { retransmitMs: 20, repairIntervalMs: 200 },
  variants: [{ faultyStores: 1 }],
  sizes: [3, 4, 5],
  // With `faultyStores`, fault tolerance is not a fixed share of the weight: quorums allow for the heaviest member.
  countsAsGiven: ({ faultyStores = 0 }) => faultyStores === 0,
  badConfigs: [{ readPercent: 50, writePercent: 50 }, { retransmitMs: 0 }, { maxPending: '7' }, { faultyStores: 2 }],
  invariants: [tagsGrow()],
  sometimes: [
    { name: 'member that lacks several keys', seen: ({ status }) => Number(status?.detail['hints'] ?? 0) >= 3 },
    { name: 'waiting for a quorum', seen: ({ status }) => Number(status?.detail['pending'] ?? 0) > 3 },
  ],
  // Two writers at once; a write and reads around it; a lost message; a coordinator that crashes between its phases.
  worlds: [
    { order: 'links', nodes: 3, proposers: [0, 1], budget: { ...NOTHING, proposals: 2 } },
    { order: 'links', nodes: 3, proposers: [0, 2], budget: { ...NOTHING, proposals: 1, reads: 1 } },
    { order: 'links', nodes: 3, proposers: [0, 1], budget: { ...NOTHING, proposals: 1, reads: 1, losses: 1 } },
    { order: 'links', nodes: 3, proposers: [0], budget: { ...NOTHING, proposals: 1, timeouts: 1, crashes: 1 } },
  ],
};
