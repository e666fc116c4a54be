import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { DEFAULT_MAX_BYTES, DEFAULT_MAX_KEYS } from './config.ts';

export const descriptor: Descriptor<'register'> = {
  id: 'quorum',
  version: '1.0.5',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'register',
  operations: ['write'],
  reads: ['linearizable', 'eventual'],
  faults: {
    model: 'crash',
    safety: { numerator: 1, denominator: 1 },
    liveness: { numerator: 1, denominator: 2 },
    minNodes: 3,
  },
  timing: 'asynchronous',
  finality: 'immediate',
  authentication: 'channel',
  cost: { normal: 'O(n)', worst: 'O(n)' },
  capabilities: {
    leader: false,
    leases: false,
    learners: false,
    weights: true,
    evidence: true,
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
    keyed: { watch: false },
    maxFeatureVersion: 6,
  },
  limits: {
    stateBytes: { setting: 'maxBytes', default: DEFAULT_MAX_BYTES },
    keys: { setting: 'maxKeys', default: DEFAULT_MAX_KEYS },
  },
};
