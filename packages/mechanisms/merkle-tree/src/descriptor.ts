import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { API } from './requests/api.ts';
import { SETTINGS } from './config.ts';

export const DESCRIPTOR: Descriptor<'convergent'> = {
  id: 'merkle-tree',
  version: '1.0.5',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'convergent',
  operations: ['put', 'delete'],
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
  cost: { normal: 'O(n)', worst: 'O(n^2)' },
  capabilities: {
    leader: false,
    leases: false,
    clock: true,
    learners: false,
    weights: false,
    evidence: true, // only with `authentication: signatures`
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
    maxFeatureVersion: 6,
    keyed: { watch: true },
    continues: { fixedSettings: ['authentication'], salvages: true },
  },
  api: API,
  limits: { stateBytes: { setting: 'maxStateBytes', default: SETTINGS.maxStateBytes.default } },
};
