import { codes } from '@hypersync/base';
import type { Operation, Parameter } from '../operation.ts';

const TIER: Parameter = {
  in: 'path',
  description: 'Tier name. Case, spaces, hyphens and underscores are ignored.',
  schema: { type: 'string', maxLength: 40 },
  example: 'pro',
};

const MECHANISM: Parameter = {
  in: 'path',
  description: 'Mechanism ID.',
  schema: { type: 'string', maxLength: 64 },
  example: 'raft',
};

const query = (description: string, schema: Parameter['schema'], example: Parameter['example']): Parameter => ({
  in: 'query',
  description,
  schema,
  example,
});
const whole = (least: number): Parameter['schema'] => ({ type: 'integer', minimum: least, maximum: 1e15 });

/** Operations on the catalog of tiers and mechanisms, which is the same on every node of a release. */
export const CATALOGUE = {
  listTiers: {
    method: 'GET',
    path: '/v1/tiers',
    tag: 'catalogue',
    summary: 'List all tiers',
    description:
      'The installed tier comes from its signed manifest. The others are as they were when the runtime was built.',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The features and requirements of each tier.', schema: 'Tiers' } },
  },
  getTier: {
    method: 'GET',
    path: '/v1/tiers/{tier}',
    tag: 'catalogue',
    summary: 'Get the capabilities of a tier',
    role: 'read',
    action: 'cluster:read',
    parameters: { tier: TIER },
    answers: { 200: { description: 'The features and requirements of the tier.', schema: 'Tier' } },
    errors: [codes.unknownTier],
  },
  listMechanisms: {
    method: 'GET',
    path: '/v1/tiers/{tier}/mechanisms',
    tag: 'catalogue',
    summary: 'List the mechanisms of a tier',
    role: 'read',
    action: 'cluster:read',
    parameters: { tier: TIER },
    answers: {
      200: {
        description: 'All mechanisms of the tier, whether installed on this host or not.',
        schema: 'TierMechanisms',
      },
    },
    errors: [codes.unknownTier],
  },
  getMechanism: {
    method: 'GET',
    path: '/v1/mechanisms/{mechanism}',
    tag: 'catalogue',
    summary: 'Get the details of a mechanism',
    role: 'read',
    action: 'cluster:read',
    parameters: { mechanism: MECHANISM },
    answers: {
      200: {
        description: 'The mechanism, with the default configuration of the installed tier.',
        schema: 'MechanismInfo',
      },
    },
    errors: [codes.unknownMechanism, codes.mechanismNotInTier],
  },
  validateConfiguration: {
    method: 'POST',
    path: '/v1/mechanisms/{mechanism}/validate',
    tag: 'catalogue',
    summary: 'Validate a mechanism configuration',
    description: "Runs the plugin's own validation in a separate sandbox. Changes nothing.",
    role: 'read',
    action: 'cluster:read',
    parameters: { mechanism: MECHANISM },
    body: { schema: 'ConfigurationToValidate', example: { config: { electionTimeoutMs: 500 }, nodes: 5 } },
    guards: ['tier'],
    answers: {
      200: { description: 'The validation result, for both valid and invalid configurations.', schema: 'Validation' },
    },
    errors: [codes.unknownMechanism, codes.mechanismNotInTier, codes.invalidMechanismConfig],
  },
  compareMechanisms: {
    method: 'GET',
    path: '/v1/comparison',
    tag: 'catalogue',
    summary: 'Compare mechanisms',
    role: 'read',
    action: 'cluster:read',
    parameters: {
      mechanisms: query(
        'Two or more mechanism IDs, separated by commas.',
        { type: 'string', maxLength: 400 },
        'raft,pbft',
      ),
      nodes: query(
        'Cluster size. Defaults to the smallest size of at least 3 that meets the minimum of every mechanism.',
        whole(1),
        5,
      ),
    },
    answers: { 200: { description: 'The comparison, including measured costs.', schema: 'Comparison' } },
    errors: [codes.unknownMechanism, codes.mechanismNotInTier],
  },
  recommendMechanism: {
    method: 'GET',
    path: '/v1/recommendation',
    tag: 'catalogue',
    summary: 'Recommend a mechanism for a set of requirements',
    role: 'read',
    action: 'cluster:read',
    parameters: {
      nodes: query('Cluster size. Defaults to 3.', whole(1), 5),
      consistency: query(
        'Required consistency model. Defaults to `order` (total order).',
        { type: 'string', enum: ['order', 'linearizable', 'causal', 'eventual', 'approximate'] },
        'order',
      ),
      needs: query(
        'What the application uses, separated by commas: `watches`, `transactions`, `leases`, `locks`, `elections` or `state-machine`.',
        { type: 'string', maxLength: 200 },
        'locks,watches',
      ),
      faults: query(
        'Fault model to tolerate. Defaults to `crash`.',
        { type: 'string', enum: ['crash', 'byzantine'] },
        'crash',
      ),
      failures: query('Number of simultaneous member failures to tolerate. Defaults to 1.', whole(0), 1),
      roundTripMs: query('Round-trip time between the most distant members, in milliseconds.', whole(0), 20),
      memoryBytes: query('Memory per machine, in bytes.', whole(0), 2_147_483_648),
      cpuCores: query('CPU cores per machine.', whole(1), 2),
      tier: query('The tier that is available to you.', { type: 'string', maxLength: 40 }, 'pro'),
    },
    answers: { 200: { description: 'All mechanisms with reasons, best match first.', schema: 'Recommendation' } },
    errors: [codes.unknownTier, codes.invalidUsage],
  },
} as const satisfies Readonly<Record<string, Operation>>;
