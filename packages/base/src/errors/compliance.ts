import type { ErrorTable } from './entry.ts';

/** HS-262x to HS-265x: access policies and the audit log. */
export const COMPLIANCE_ERRORS = {
  'HS-2620': {
    title: 'Invalid key for audit checkpoints',
    cause:
      'Checkpoints of the audit log are signed with an Ed25519 private key and verified with its public key, both in PEM format.',
    hint: 'Create a key with: openssl genpkey -algorithm ed25519 -out audit.key. Derive its public key with: openssl pkey -in audit.key -pubout.',
    exit: 78,
    http: 500,
  },
  'HS-2621': {
    title: 'Invalid audit checkpoint',
    cause:
      'There is no checkpoint at the given path, or a checkpoint is malformed, was modified, or was signed with a key that was not given.',
    hint: 'Check the path: a node writes to the folder with its name below checkpoint_dir. Pass --public-key once for each key that has signed checkpoints of this node.',
    exit: 80,
    http: 500,
  },
  'HS-2622': {
    title: 'Invalid change of a legal hold',
    cause: 'The name or the reason is invalid, the hold to place is already in force, or the hold to release is not.',
    hint: 'Run hypersync audit holds to list the holds in force.',
    exit: 64,
    http: 400,
  },
  'HS-2623': {
    title: 'Legal holds cannot be read',
    cause:
      'The file holds.jsonl beside the audit log is unreadable, damaged or shorter than it was. Any hold may be in force, so retention removes nothing.',
    hint: 'Repair the file or its permissions. The audit log has an entry for each change of a hold.',
    exit: 65,
    http: 500,
  },
  'HS-2624': {
    title: 'Audit log cannot be written',
    cause:
      'The disk of the audit log is full or failing, and the when_full setting makes the node refuse requests that it could not audit.',
    hint: 'Free space on the disk of the audit log. The node resumes by itself; until then, use another member.',
    exit: 75,
    http: 503,
  },
  'HS-2625': {
    title: 'Policy would lock its author out',
    cause:
      'Under the new policy, the client that applies it could not change the policy again from the same address. That needs the actions access:admin and cluster:read.',
    hint: 'Give that client the role admin in the policy, or apply it as a client that keeps those actions. hypersync access explain names the rule that decides.',
    exit: 65,
    http: 409,
  },
  'HS-2626': {
    title: 'Members have different security settings',
    cause:
      "Until a cluster adopts its security settings, each member reads them from its own files, and these members' files differ.",
    hint: "Make the files agree, or pass --override to give the cluster this node's settings. hypersync status shows what differs.",
    exit: 78,
    http: 409,
  },
  'HS-2627': {
    title: 'Member cannot meet a security setting',
    cause:
      'The member lacks a key or the total order that the setting needs, or it holds data keys that would be abandoned if personal data were turned off.',
    hint: 'Correct the configuration of that member and restart it, or leave the setting as it is.',
    exit: 78,
    http: 409,
  },
  'HS-2628': {
    title: 'Security settings changed meanwhile',
    cause:
      'Someone else changed the security settings, the members or the mechanism after this change was planned, so it was not made.',
    hint: 'Repeat the command, and review the difference that it shows.',
    exit: 75,
    http: 409,
  },
  'HS-2629': {
    title: 'Policy may leave a client unconfined',
    cause:
      'The policy omits unlisted, gives all keys to a principal that has a tenant or its own prefixes, has a prefix that looks like a pattern, or nearly names a client that keeps all keys.',
    hint: 'Correct the policy. With unlisted: deny, also list your administrators, each member and, in a cluster from init, the issuer, as in "issuer: {}".',
    exit: 65,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const COMPLIANCE_CODES = {
  invalidCheckpointKey: 'HS-2620',
  invalidCheckpoint: 'HS-2621',
  invalidHold: 'HS-2622',
  holdsUnreadable: 'HS-2623',
  auditUnavailable: 'HS-2624',
  policyLocksOut: 'HS-2625',
  securitySettingsDiffer: 'HS-2626',
  securitySettingUnmet: 'HS-2627',
  securitySettingsChanged: 'HS-2628',
  policyUnconfined: 'HS-2629',
} as const satisfies Record<string, keyof typeof COMPLIANCE_ERRORS>;
