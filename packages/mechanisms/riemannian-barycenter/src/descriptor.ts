import { seriesApi } from '@hypersync/consensus-kit';
import type { Descriptor } from '@hypersync/interface';

export const DESCRIPTOR: Descriptor<'approximate'> = {
  id: 'riemannian-barycenter',
  version: '1.0.5',
  interfaceVersion: '1.1.0',
  guarantee: 'approximate',
  operations: ['input'],
  reads: ['eventual'],
  // These bounds are for mode `agree`. Mode `iterate` tolerates only crashes from which members recover.
  faults: {
    model: 'byzantine',
    safety: { numerator: 1, denominator: 3 },
    liveness: { numerator: 1, denominator: 3 },
    minNodes: 4,
  },
  timing: 'partially-synchronous',
  finality: 'epsilon',
  validity: ['ball'],
  authentication: 'channel',
  cost: { normal: 'O(n^3)', worst: 'O(n^3)' },
  capabilities: {
    leader: false,
    leases: false,
    learners: false,
    weights: false,
    evidence: false,
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
    maxFeatureVersion: 6,
    exports: true,
    clock: true,
  },
  api: seriesApi(),
  resettingSettings: ['manifold', 'dimension', 'ballRadius'],
};
