import type { Schema } from '../operation.ts';
import { amount, choice, CONFIG, count, flag, GUARANTEE, list, object, orNull, ref, TIER, text } from '../schema.ts';

const FACTS = {
  id: text('Mechanism ID, as used in requests.'),
  title: text('Display name.'),
  guarantee: GUARANTEE,
  weight: choice(
    ['lightweight', 'light', 'moderate', 'heavy', 'very-heavy'],
    'How resource-intensive the mechanism is.',
  ),
  firstTier: TIER,
  installed: orNull(text('Plugin version on this host; null if it is not installed.')),
};

const PROFILE = object('Resource requirements of one node.', {
  cpuCores: amount('CPU cores.'),
  memoryBytes: count('Memory, in bytes.'),
  diskBytes: count('Disk space, in bytes.'),
  networkMbps: amount('Network bandwidth, in Mbit/s.'),
  latencyMs: amount('Largest round-trip time between members that the defaults are tuned for, in milliseconds.'),
  minNodes: count('Minimum cluster size.'),
  maxNodes: count('Maximum cluster size; 0 if the mechanism sets no limit.'),
});

const CAPABILITIES = object('Fault model and features of the mechanism.', {
  faults: choice(['crash', 'byzantine'], 'Fault model: crash faults only, or Byzantine faults too.'),
  tolerates: choice(['any', 'under-half', 'under-third', 'none'], 'Fraction of the members that may fail.'),
  timing: choice(['asynchronous', 'partially-synchronous', 'synchronous-slots'], 'Timing assumption.'),
  finality: choice(['immediate', 'economic', 'stable-cut', 'epsilon', 'none'], 'When a decision becomes final.'),
  leader: flag('Whether the mechanism has a leader.'),
  linearizable: flag('Whether it supports linearizable reads.'),
  weights: flag('Whether members can have different voting weights.'),
});

/** Schemas for the catalog of tiers and mechanisms. */
export const CATALOGUE_SCHEMAS: Readonly<Record<string, Schema>> = {
  Mechanism: object('Summary of a mechanism.', FACTS),
  MechanismInfo: object('Details of a mechanism.', {
    ...FACTS,
    profile: PROFILE,
    capabilities: CAPABILITIES,
    operations: list(text('Operation name.'), 'The operations of the key API, and then those of the mechanism.'),
    limits: object('Size limits with this configuration. One that does not apply or is not declared is null.', {
      keyBytes: orNull(count('Longest key, in bytes.')),
      valueBytes: orNull(count('Largest value, in bytes. Under total order, it includes the rest of the request.')),
      stateBytes: orNull(count('Largest state, in bytes.')),
      keys: orNull(count('Largest number of keys.')),
    }),
    nodeMemoryBytes: count('Memory of a whole node with little data, in bytes.'),
    config: CONFIG,
  }),
  TierMechanisms: object('The mechanisms of a tier.', {
    tier: TIER,
    mechanisms: list(ref('Mechanism'), 'In catalog order, including those inherited from lower tiers.'),
  }),
  Tier: object('Features and requirements of a tier.', {
    id: TIER,
    title: text('Display name.'),
    audience: text('Intended audience.'),
    maxNodes: count('Maximum nodes per cluster; 0 for no limit.'),
    support: text('Included support.'),
    evidence: object('Evidence that is verified before a plugin is loaded.', {
      bundle: flag('Whether a vendor signature is required.'),
      provenance: flag('Whether build provenance is required.'),
      license: flag('Whether a license is required.'),
    }),
    mechanisms: list(text('Mechanism ID.'), 'The mechanisms of the tier, including those inherited from lower tiers.'),
    installed: flag('Whether this is the installed tier.'),
  }),
  Tiers: object('All tiers.', { tiers: list(ref('Tier'), 'From the lowest tier to the highest.') }),
  ConfigurationToValidate: object(
    'A proposed configuration.',
    {
      config: CONFIG,
      nodes: {
        type: 'integer',
        minimum: 1,
        maximum: 10_000,
        description: "Cluster size. Defaults to 3, or the mechanism's minimum if that is larger.",
      },
    },
    ['config', 'nodes'],
  ),
  Validation: object('Result of validating a configuration.', {
    valid: flag('Whether the configuration has no problems.'),
    problems: list(
      object('One problem.', {
        key: text('The configuration key, or `nodes` for the cluster size.'),
        message: text('The allowed values and the reason for the restriction.'),
      }),
      'All problems found.',
    ),
    warnings: list(
      text('A resource of which this machine has less than recommended.'),
      'Warnings, which do not make the configuration invalid.',
    ),
    config: CONFIG,
    judge: choice(
      ['plugin', 'rules'],
      'The validator: the plugin itself, or the catalog rules if the plugin is not installed.',
    ),
  }),
  Comparison: object('A side-by-side comparison of mechanisms.', {
    nodes: count('Cluster size that the comparison assumes.'),
    mechanisms: list(text('Mechanism ID.'), 'The compared mechanisms, in the requested order.'),
    aspects: list(
      object('One compared aspect.', {
        title: text('Name of the aspect.'),
        values: list(
          object('The value for one mechanism.', {
            text: text('Human-readable value.'),
            best: flag('Whether this value is the best, and better than at least one other.'),
          }),
          'In the same order as `mechanisms`.',
        ),
      }),
      'All compared aspects.',
    ),
  }),
  Recommendation: object('All mechanisms, best match first.', {
    mechanisms: list(
      object(
        'One mechanism, evaluated against the requirements.',
        {
          mechanism: text('Mechanism ID.'),
          title: text('Display name.'),
          fits: flag('Whether it meets all requirements.'),
          reasons: list(text('A reason.'), 'Why it fits, or every requirement that it fails.'),
          tier: orNull(TIER),
          survives: count('Number of simultaneous node failures that it tolerates.'),
          messages: orNull(amount('Measured number of messages per decision, over all nodes.')),
          settings: { ...CONFIG, description: 'The longer timeouts that the round-trip time needs.' },
          nearestIn: {
            ...TIER,
            description:
              'The requested or installed tier, on its nearest choice, unless the first mechanism fits in that tier.',
          },
        },
        ['settings', 'nearestIn'],
      ),
      'Mechanisms that fit come first.',
    ),
  }),
};
