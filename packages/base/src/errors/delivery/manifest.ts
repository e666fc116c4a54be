import type { ErrorTable } from '../entry.ts';

/** HS-11xx: manifests and schema validation. */
export const MANIFEST_ERRORS = {
  'HS-1101': {
    title: 'Unknown tier',
    cause: 'The name does not match any of the seven tiers. Case, spaces, hyphens and underscores are ignored.',
    hint: 'Use one of: CORE, Basic, PRO, Advanced, QM Venture, QM Campaign, QM Imperium.',
    exit: 64,
    http: 400,
  },
  'HS-1102': {
    title: 'Unknown mechanism',
    cause: 'The name does not match the ID of any of the fourteen mechanisms.',
    hint: 'Run hypersync list to see the IDs, for example raft or simple-bft.',
    exit: 64,
    http: 404,
  },
  'HS-1103': {
    title: 'Document does not match its schema',
    cause: 'A required key is missing, a key is unknown, or a value has the wrong type or is out of range.',
    hint: 'Correct the field named in the message. The JSON Schema of the document is in schemas/.',
    exit: 65,
    http: 422,
  },
  'HS-1104': {
    title: 'Malformed YAML',
    cause:
      'The text is not valid YAML, contains a duplicate key, or uses an unsupported feature: aliases, tags or multiple documents.',
    hint: 'Correct the line given in the message. Replace any alias with its value.',
    exit: 65,
    http: 400,
  },
  'HS-1105': {
    title: 'Lock file was modified',
    cause:
      'hyper-install writes lock files as canonical JSON. This one is not canonical, so something else has modified it.',
    hint: 'Run hyper-install verify to see what changed, then hyper-install apply or hyper-install rollback to get an intact generation.',
    exit: 80,
    http: 422,
  },
  'HS-1106': {
    title: 'Manifests are inconsistent',
    cause: 'Each file is valid on its own, but together they violate a rule in manifests/validation-rules.yaml.',
    hint: 'Correct the file named in the message, which also gives the reason for the rule.',
    exit: 65,
    http: 422,
  },
  'HS-1107': {
    title: 'Missing or unexpected manifest file',
    cause: 'The manifests directory lacks a required file, or contains a file that matches no tier or mechanism.',
    hint: 'Restore the missing file or remove the extra one. Files are named after tier and mechanism IDs.',
    exit: 65,
    http: 422,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const MANIFEST_CODES = {
  unknownTier: 'HS-1101',
  unknownMechanism: 'HS-1102',
  schemaViolation: 'HS-1103',
  malformedYaml: 'HS-1104',
  lockFileNotCanonical: 'HS-1105',
  manifestsInconsistent: 'HS-1106',
  manifestMisplaced: 'HS-1107',
} as const satisfies Record<string, keyof typeof MANIFEST_ERRORS>;
