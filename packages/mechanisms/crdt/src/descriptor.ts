import { LIMITS } from '@hypersync/base';
import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { API } from './api/schemas.ts';
import { SETTINGS } from './config.ts';

/** A put travels as a mutation, whose type and length count toward the limit on a proposal. */
const PUT_HEADER_BYTES = 5;

export const DESCRIPTOR: Descriptor<'convergent'> = {
  id: 'crdt',
  version: '1.0.5',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'convergent',
  operations: ['mutate'],
  reads: ['causal', 'eventual'],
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
    evidence: false,
    membership: 'none',
    snapshot: 'state',
    stop: 'frontier',
    maxFeatureVersion: 6,
    keyed: { watch: true },
    continues: { fixedSettings: [], salvages: true },
  },
  api: API,
  limits: {
    valueBytes: LIMITS.proposalBytes - PUT_HEADER_BYTES,
    stateBytes: { setting: 'maxStateBytes', default: SETTINGS.maxStateBytes.default },
  },
};
