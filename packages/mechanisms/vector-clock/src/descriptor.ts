import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { API } from './api.ts';
import { MAX_STATE_BYTES } from './dotted-store.ts';

export const DESCRIPTOR: Descriptor<'causal'> = {
  id: 'vector-clock',
  version: '1.0.5',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'causal',
  operations: ['put'],
  reads: ['causal', 'eventual'],
  // The remaining members stay safe and available under any number of crashes and partitions.
  faults: {
    model: 'crash',
    safety: { numerator: 1, denominator: 1 },
    liveness: { numerator: 1, denominator: 1 },
    minNodes: 2,
  },
  timing: 'asynchronous',
  finality: 'stable-cut',
  authentication: 'channel',
  cost: { normal: 'O(n)', worst: 'O(n^2)' },
  capabilities: {
    leader: false,
    leases: false,
    learners: false,
    weights: false,
    evidence: true, // only with `authentication: signatures`
    membership: 'epoch',
    snapshot: 'state',
    stop: 'frontier',
    maxFeatureVersion: 6,
    keyed: { watch: true },
    continues: { fixedSettings: ['authentication'], salvages: true },
  },
  api: API,
  limits: { stateBytes: MAX_STATE_BYTES },
};
