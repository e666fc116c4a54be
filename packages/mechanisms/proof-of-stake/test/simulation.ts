import type { Prng } from '@hypersync/consensus-kit';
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
  ownScenario: changingWeights,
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

/**
 * Draws a run whose weights change during a long partition. Some members exit. They tend to have the large stakes, and
 * to be on one side. If weights are capped, the members that are cut off or down also lose reputation.
 */
function changingWeights(random: Prng) {
  const ids = Array.from({ length: random.between(5, 8) }, (_, i) => `n${i + 1}`);
  const candidates = random.chance(3, 4) ? ids : random.shuffle([...ids]);
  const leaving = candidates.slice(-random.between(1, ids.length - 4));
  const cutAt = random.between(100_000, 1_400_000);
  return {
    members: ids.map((id) => ({ id, weight: random.between(1, leaving.includes(id) ? 40 : 4) })),
    config: {
      standby: leaving.join(','),
      exitDelayEpochs: random.between(1, 10),
      weighting: random.chance(1, 4) ? 'capped' : 'stake',
      ...(random.chance(2, 3) && BY_THE_CLOCK),
    },
    faults: random.pick([{ reorder: 0.02 }, { loss: 0.05, crash: 2 }, { 'partition-asymmetric': 3, pause: 2 }]),
    cutHonest: [cutAt, cutAt + random.between(1_000_000, 2_800_000)] as const,
  };
}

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
