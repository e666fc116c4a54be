import { type ComplianceOptions, ordered } from '@hypersync/testkit/consensus';
import plugin from '../src/index.ts';
import { figureThree, figureTwo, leasesAreDisjoint } from './invariants.ts';

const ELECTION_TIMEOUT_MS = 150;
const NOTHING = { proposals: 0, timeouts: 0 } as const;
/** Only n1 campaigns. */
const ONE_CANDIDATE = { nodes: 3, timers: [0], proposers: [0] } as const;

/** How this mechanism is simulated: by the compliance suite, the long runs, the planted bugs and the explorer alike. */
export const simulation: ComplianceOptions<'total-order'> = {
  plugin,
  config: {
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
    heartbeatIntervalMs: 30,
    proposalTimeoutMs: 600, // unanswerable requests time out early enough to recover
    leaseMs: 100,
    retainedBytes: 2400,
    snapshotChunkBytes: 100,
    maxAppendBytes: 1024,
  },
  // after the faults, a leader is elected and every node serves within ten timeouts, even if an old lease must expire
  recoverWithin: 10 * ELECTION_TIMEOUT_MS * 1000,
  // without leases, and with leases that outlast an election or an aborted transfer
  variants: [{ leaseMs: 0 }, { leaseMs: 600 }],
  badConfigs: [
    { electionTimeoutMs: 400, heartbeatIntervalMs: 100 },
    { heartbeatIntervalMs: '30' },
    { maxInflightAppends: 0 },
  ],
  invariants: [figureThree(), figureTwo(), leasesAreDisjoint(), ordered('durableIndex', 'lastIndex')],
  worlds: [
    { nodes: 3, order: 'links', budget: { ...NOTHING, timeouts: 2 } },
    { ...ONE_CANDIDATE, order: 'links', budget: { ...NOTHING, timeouts: 1, crashes: 1 } },
    { ...ONE_CANDIDATE, order: 'links', budget: { ...NOTHING, timeouts: 1, proposals: 2 } },
    { ...ONE_CANDIDATE, order: 'prompt', budget: { ...NOTHING, timeouts: 1, proposals: 1, late: 2 } },
    { ...ONE_CANDIDATE, order: 'prompt', budget: { ...NOTHING, timeouts: 1, proposals: 1, reads: 1, late: 1 } },
    { ...ONE_CANDIDATE, order: 'prompt', budget: { ...NOTHING, timeouts: 1, proposals: 1, stops: 1, late: 1 } },
    { ...ONE_CANDIDATE, order: 'prompt', budget: { ...NOTHING, timeouts: 1, proposals: 2, crashes: 1 } },
    { nodes: 3, order: 'prompt', proposers: [0, 1], budget: { ...NOTHING, timeouts: 3, proposals: 1, late: 1 } },
  ],
  sometimes: [
    { name: 'joint configuration', seen: (node) => node.status?.detail['outgoing'] !== '' },
    { name: 'learner', seen: (node) => node.status?.detail['learners'] !== '' },
  ],
};
