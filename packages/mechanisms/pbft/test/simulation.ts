import { type ComplianceOptions, convictionsAgree, neverDecreases } from '@hypersync/testkit/consensus';
import plugin from '../src/index.ts';
import {
  newViewHoldsCommitted,
  nobodyHonestQuarantined,
  onePreparedPerPlace,
  primariesHoldTheirView,
  stableCheckpointsAgree,
} from './invariants.ts';

const FOUR = { nodes: 4, order: 'prompt' } as const;

/** How this mechanism is simulated: by the compliance suite, the long runs, the planted bugs and the explorer alike. */
export const simulation: ComplianceOptions<'total-order'> = {
  plugin,
  quorumReads: true,
  reportsCrashes: true,
  duration: 2_000_000,
  config: {
    viewChangeTimeoutMs: 80,
    retransmitMs: 20,
    heartbeatMs: 200,
    checkpointInterval: 8,
    watermarkWindow: 24,
    targetLatencyMs: 10,
  },
  variants: [{ authentication: 'channel' }],
  badConfigs: [
    { viewChangeTimeoutMs: 0 },
    { checkpointInterval: 1.5 },
    { watermarkWindow: 100 },
    { maxBatchBytes: 16_384 },
    { maxPending: '7' },
    { authentication: 'mac' },
  ],
  // The last one: the primary misses a request, so that the others replace it.
  worlds: [
    { ...FOUR, proposers: [0], budget: { timeouts: 0, proposals: 2 } },
    { ...FOUR, proposers: [0], budget: { timeouts: 0, proposals: 1, late: 1 } },
    { ...FOUR, proposers: [0], budget: { timeouts: 3, proposals: 1, losses: 1 } },
    { ...FOUR, proposers: [0], budget: { timeouts: 1, proposals: 1, crashes: 1 } },
    { ...FOUR, proposers: [0], budget: { timeouts: 0, proposals: 1, stops: 1 } },
    { ...FOUR, proposers: [1], budget: { timeouts: 0, proposals: 1, lies: 1 } },
    { ...FOUR, proposers: [1], budget: { timeouts: 0, proposals: 1, lies: 2 } },
    {
      ...FOUR,
      proposers: [1],
      timers: [1, 2, 3],
      config: { heartbeatMs: 10_000, retransmitMs: 5000 },
      budget: { timeouts: 4, proposals: 1, losses: 1 },
    },
  ],
  sometimes: [
    { name: 'read confirmed by a quorum', seen: ({ status }) => Number(status?.detail['quorumReads']) > 0 },
    {
      name: 'read ordered after a quorum read',
      seen: ({ status }) => Number(status?.detail['quorumReads']) > 0 && Number(status?.detail['orderedReads']) > 0,
    },
    { name: 'view begun with prepared requests', seen: ({ status }) => Number(status?.detail['newViewRequests']) > 0 },
    { name: 'two views failed in a row', seen: ({ status }) => Number(status?.detail['failedViews']) > 1 },
    { name: 'complaint for a straggler', seen: ({ status }) => status?.detail['complaint'] === 'straggler' },
    { name: 'state transfer', seen: ({ status }) => status?.detail['transferring'] === true },
    { name: 'stable checkpoint', seen: ({ status }) => Number(status?.detail['stable']) > 0 },
    { name: 'snapshot in place of the log', seen: ({ status }) => Number(status?.detail['snapshotIndex']) > 0 },
    { name: 'conviction at the end of an epoch', seen: ({ status }) => Number(status?.detail['convicted']) > 0 },
    { name: 'larger batches', seen: ({ status }) => Number(status?.detail['batchSize']) > 1 },
    { name: 'quarantine', seen: ({ status }) => Number(status?.detail['quarantined']) > 0 },
  ],
  invariants: [
    neverDecreases('view'),
    neverDecreases('stable'),
    onePreparedPerPlace(),
    primariesHoldTheirView(),
    stableCheckpointsAgree(),
    newViewHoldsCommitted(),
    nobodyHonestQuarantined(),
    convictionsAgree(),
  ],
};
