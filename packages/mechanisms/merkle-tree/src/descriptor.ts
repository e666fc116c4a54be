import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';

export const DESCRIPTOR: Descriptor<'convergent'> = {
  id: 'merkle-tree',
  version: '1.0.1',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'convergent',
  operations: ['put', 'delete'],
  reads: ['eventual'],
  // Any number of crashed or separated members leaves the rest safe and available.
  faults: {
    model: 'crash',
    safety: { numerator: 1, denominator: 1 },
    liveness: { numerator: 1, denominator: 1 },
    minNodes: 2,
  },
  timing: 'asynchronous',
  finality: 'none',
  authentication: 'channel',
  cost: { normal: 'O(n)', worst: 'O(n^2)' },
  capabilities: {
    leader: false,
    leases: false,
    learners: false,
    weights: false,
    evidence: true, // where authors sign
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
  },
};
