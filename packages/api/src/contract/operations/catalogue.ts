import { codes } from '@hypersync/base';
import type { Operation, Parameter } from '../operation.ts';

const TIER: Parameter = {
  in: 'path',
  description: 'Name of a tier; case, spaces, hyphens and underscores do not matter.',
  schema: { type: 'string', maxLength: 40 },
  example: 'pro',
};

const MECHANISM: Parameter = {
  in: 'path',
  description: 'Id of a mechanism.',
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

/** What there is to choose from. The same on every node of the same release. */
export const CATALOGUE = {
  listTiers: {
    method: 'GET',
    path: '/v1/tiers',
    tag: 'catalogue',
    summary: 'All tiers',
    role: 'read',
    answers: { 200: { description: 'What each offers and demands.', schema: 'Tiers' } },
  },
  getTier: {
    method: 'GET',
    path: '/v1/tiers/{tier}',
    tag: 'catalogue',
    summary: 'Capabilities of a tier',
    role: 'read',
    parameters: { tier: TIER },
    answers: { 200: { description: 'What it offers and demands.', schema: 'Tier' } },
    errors: [codes.unknownTier],
  },
  listMechanisms: {
    method: 'GET',
    path: '/v1/tiers/{tier}/mechanisms',
    tag: 'catalogue',
    summary: 'The mechanisms of a tier',
    role: 'read',
    parameters: { tier: TIER },
    answers: { 200: { description: 'All of them, installed here or not.', schema: 'TierMechanisms' } },
    errors: [codes.unknownTier],
  },
  getMechanism: {
    method: 'GET',
    path: '/v1/mechanisms/{mechanism}',
    tag: 'catalogue',
    summary: 'All about a mechanism',
    role: 'read',
    parameters: { mechanism: MECHANISM },
    answers: { 200: { description: 'With the defaults of the installed tier.', schema: 'MechanismInfo' } },
    errors: [codes.unknownMechanism],
  },
  validateConfiguration: {
    method: 'POST',
    path: '/v1/mechanisms/{mechanism}/validate',
    tag: 'catalogue',
    summary: 'Whether a configuration would be accepted',
    description: 'Asks the plugin itself, in a confined realm of its own; nothing changes.',
    role: 'read',
    parameters: { mechanism: MECHANISM },
    body: { schema: 'ConfigurationToValidate', example: { config: { electionTimeoutMs: 500 }, nodes: 5 } },
    guards: ['tier'],
    answers: { 200: { description: 'Also for one that would be refused.', schema: 'Validation' } },
    errors: [codes.unknownMechanism],
  },
  compareMechanisms: {
    method: 'GET',
    path: '/v1/comparison',
    tag: 'catalogue',
    summary: 'The same questions to several mechanisms',
    role: 'read',
    parameters: {
      mechanisms: query('Two ids or more, with commas.', { type: 'string', maxLength: 400 }, 'raft,pbft'),
      nodes: query('Size of the cluster; default: the smallest that all can do.', whole(1), 5),
    },
    answers: { 200: { description: 'With measured costs.', schema: 'Comparison' } },
    errors: [codes.unknownMechanism],
  },
  recommendMechanism: {
    method: 'GET',
    path: '/v1/recommendation',
    tag: 'catalogue',
    summary: 'Which mechanism does what is needed',
    role: 'read',
    parameters: {
      nodes: query('Size of the cluster; default 3.', whole(1), 5),
      consistency: query(
        'What clients rely on; default: order.',
        { type: 'string', enum: ['order', 'linearizable', 'causal', 'eventual', 'approximate'] },
        'order',
      ),
      faults: query(
        'Whether members may lie; default: crash.',
        { type: 'string', enum: ['crash', 'byzantine'] },
        'crash',
      ),
      failures: query('So many members may fail at once; default 1.', whole(0), 1),
      roundTripMs: query('Between the farthest members.', whole(0), 20),
      memoryBytes: query('Of one machine.', whole(0), 2_147_483_648),
      cpuCores: query('Of one machine.', whole(1), 2),
      tier: query('The tier at hand.', { type: 'string', maxLength: 40 }, 'pro'),
    },
    answers: { 200: { description: 'The best first, with reasons.', schema: 'Recommendation' } },
    errors: [codes.unknownTier],
  },
} as const satisfies Readonly<Record<string, Operation>>;
