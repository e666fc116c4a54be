import {
  type ComplianceOptions,
  convictionsAgree,
  neverDecreases,
  type NodeView,
  type SimulationOptions,
} from '@hypersync/testkit/consensus';
import {
  boostEndsWithItsSlot,
  finalizedPrefixesAgree,
  honestAreNeverSlashable,
  weightsComeFromFinality,
} from './invariants.ts';
import { corrupting } from './corrupting.ts';
import { newest as plugin } from './newest.ts';

const config = { slotMs: 40, slotsPerEpoch: 4, heartbeatMs: 200, ticketTimeoutMs: 10_000 };
const workload = { timeout: 3_000_000 };

const MESSAGES = { nodes: 4, order: 'prompt', proposers: [0] } as const;
/** The leak never starts in these scenarios, but enabling it makes slots follow the clock. */
const BY_THE_CLOCK = { leakAfterEpochs: 1000 };
const SLOTS = { ...MESSAGES, config: BY_THE_CLOCK } as const;

/** How this mechanism is simulated: by the compliance suite, the long runs, the planted bugs and the explorer alike. */
export const simulation: ComplianceOptions<'total-order'> = {
  plugin,
  seeds: 6,
  restarts: 3,
  config,
  variants: [{ weighting: 'stake' }, { weighting: 'stake', leakAfterEpochs: 3 }, BY_THE_CLOCK],
  // reputation and uptime make light members heavier, and a cap makes heavy ones lighter, unless stake alone counts
  countsAsGiven: ({ weighting }) => weighting === 'stake',
  badConfigs: [
    { slotMs: 1 },
    { slotsPerEpoch: 1 },
    { proposerBoostPercent: 101 },
    { maxBlockBytes: 16_384 },
    { weighting: 'none' },
    { standby: 'N1' },
    { checkpointRoot: 'abc' },
    { exitDelayEpochs: 0 },
  ],
  workload,
  ownAttacker: corrupting,
  invariants: [honestAreNeverSlashable(), weightsComeFromFinality(), boostEndsWithItsSlot(), convictionsAgree()],
  worlds: [
    { ...MESSAGES, budget: { timeouts: 0, proposals: 2 } },
    { ...MESSAGES, budget: { timeouts: 0, proposals: 1, late: 1 } },
    { ...MESSAGES, budget: { timeouts: 3, proposals: 1, losses: 1 } },
    { ...MESSAGES, budget: { timeouts: 1, proposals: 1, crashes: 1 } },
    // By the clock, a block is final after three epochs; deadlines are the beginning and the parts of each slot.
    { ...SLOTS, budget: { timeouts: 50, proposals: 1 } },
    { ...SLOTS, budget: { timeouts: 10, proposals: 1, late: 1 } },
    { ...SLOTS, budget: { timeouts: 20, proposals: 0, losses: 1 } },
    { ...SLOTS, budget: { timeouts: 20, proposals: 0, crashes: 1 } },
  ],
  sometimes: [
    { name: 'two branches', seen: (node) => Number(node.status?.detail['forks']) > 0 },
    { name: 'finality stalls for three epochs', seen: (node) => Number(node.status?.detail['stalledEpochs']) >= 3 },
    { name: 'a vote taken away', seen: (node) => textOf(node, 'convicted') !== '' },
    { name: 'weights that differ', seen: (node) => new Set(weightsOf(node)).size > 1 },
    { name: 'a peer in quarantine', seen: (node) => textOf(node, 'quarantined') !== '' },
  ],
};

/** One run in which the last member exits during the faults. Weights then also depend on the timing of the exit. */
export const leaving: Omit<SimulationOptions<'total-order'>, 'seed'> = {
  plugin,
  nodes: 6,
  duration: 3_000_000,
  config: { ...config, standby: 'n6', exitDelayEpochs: 2 },
  workload,
  invariants: [neverDecreases('finalizedSlot'), finalizedPrefixesAgree(), honestAreNeverSlashable()],
  sometimes: [{ name: 'left', seen: ({ status }) => status?.detail['validators'] === 5 }],
};

function textOf({ status }: NodeView, name: string): string {
  return String(status?.detail[name] ?? '');
}

function weightsOf(node: NodeView): string[] {
  return textOf(node, 'weights')
    .split(',')
    .map((entry) => entry.split(':')[1] ?? '')
    .filter((weight) => weight !== '0');
}
