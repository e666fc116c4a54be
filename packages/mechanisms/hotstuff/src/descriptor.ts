import type { Descriptor } from '@hypersync/interface';

/** What this mechanism guarantees and supports, as the host reads it. */
export const DESCRIPTOR: Descriptor<'total-order'> = {
  id: 'hotstuff',
  version: '1.0.5',
  interfaceVersion: '1.0.0',
  guarantee: 'total-order',
  operations: ['append'],
  reads: ['linearizable', 'sequential'],
  faults: {
    model: 'byzantine',
    safety: { numerator: 1, denominator: 3 },
    liveness: { numerator: 1, denominator: 3 },
    minNodes: 4,
  },
  timing: 'partially-synchronous',
  finality: 'immediate',
  authentication: 'signed',
  cost: { normal: 'O(n)', worst: 'O(n^2)' },
  capabilities: {
    leader: true,
    leases: false,
    learners: false,
    weights: true,
    evidence: true,
    membership: 'none',
    snapshot: 'log',
    stop: 'stop-sign',
    maxFeatureVersion: 6,
  },
};
