import { BYTES_SCHEMA } from '@hypersync/consensus-kit';
import { INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { MAX_STATE_BYTES } from './state.ts';

/** What the mechanism promises. The conformance suite chooses its tests from this. */
export const descriptor: Descriptor<'convergent'> = {
  id: 'my-mechanism',
  // `hyper-publish build` replaces this with the version in package.json.
  version: '0.0.0',
  interfaceVersion: INTERFACE_VERSION,
  guarantee: 'convergent',
  operations: ['put', 'delete'],
  reads: ['eventual'],
  faults: {
    model: 'crash',
    safety: { numerator: 1, denominator: 1 },
    liveness: { numerator: 1, denominator: 1 },
    minNodes: 1,
  },
  timing: 'asynchronous',
  finality: 'none',
  authentication: 'channel',
  cost: { normal: 'O(n^2)', worst: 'O(n^2)' },
  capabilities: {
    leader: false,
    leases: false,
    learners: false,
    weights: false,
    evidence: false,
    membership: 'epoch',
    snapshot: 'state',
    stop: 'frontier',
    // The key API, watches, backups, and the inspection of the data before a migration.
    keyed: { watch: true },
    // A majority can change the members and settings while others are away.
    continues: { fixedSettings: [] },
  },
  // To add a message or a record, raise `max`, and use the addition only if `init.format` has reached that value.
  formats: { min: 1, max: 1 },
  limits: { stateBytes: MAX_STATE_BYTES },
  // The CLI, REST, gRPC and the client library pass these operations through as JSON.
  api: {
    'values.add': {
      summary: 'Adds a sibling to the values of a key, and returns them all.',
      access: 'write',
      input: {
        type: 'object',
        properties: { key: { type: 'string' }, value: BYTES_SCHEMA },
        required: ['key', 'value'],
        additionalProperties: false,
      },
      output: { type: 'object', properties: { values: { type: 'array', items: BYTES_SCHEMA } }, required: ['values'] },
    },
  },
};
