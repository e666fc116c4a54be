import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { MAX_VALUE_BYTES } from './messages.ts';

/** What the mechanism promises. The conformance suite chooses its tests from this. */
export const descriptor: Descriptor<'register'> = {
  id: 'my-mechanism',
  // `hyper-publish build` replaces this with the version in package.json.
  version: '0.0.0',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'register',
  operations: ['write'],
  reads: ['linearizable'],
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
    evidence: false,
    membership: 'none',
    snapshot: 'none',
    stop: 'none',
  },
  // To add a message or a record, raise `max`, and use the addition only if `init.format` has reached that value.
  formats: { min: 1, max: 1 },
  limits: { valueBytes: MAX_VALUE_BYTES },
};
