import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { API } from './requests/api.ts';

export const DESCRIPTOR: Descriptor<'convergent'> = {
  id: 'gossip',
  version: '1.0.5',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'convergent',
  operations: ['publish'],
  reads: ['eventual'],
  // The remaining members stay safe and available under any number of crashes and partitions.
  faults: {
    model: 'crash',
    safety: { numerator: 1, denominator: 1 },
    liveness: { numerator: 1, denominator: 1 },
    minNodes: 2,
  },
  timing: 'asynchronous',
  finality: 'none',
  authentication: 'channel',
  cost: { normal: 'O(n log n)', worst: 'O(n^2)' },
  capabilities: {
    leader: false,
    transfer: true, // only with `to: null`, which announces a graceful shutdown
    leases: false,
    learners: false,
    weights: false,
    evidence: true, // only with `authentication: signatures`
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
    maxFeatureVersion: 6,
    exports: true,
    continues: { fixedSettings: ['authentication'], salvages: true },
  },
  api: API,
};
