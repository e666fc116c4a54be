import { LIMITS } from '@hypersync/base';
import { KEY_ROLES } from '@hypersync/base/key-records';
import { AUDIT_FULL_ACTIONS, SECURITY_LIMITS, SECURITY_PROBLEM_KINDS, SETTING_NAMES } from '@hypersync/host';
import type { Schema } from '../operation.ts';
import { choice, count, flag, list, object, orNull, ref, text } from '../schema.ts';

const prefixes = (what: string): Schema => ({
  ...list(
    { ...text('A prefix. The empty one covers all keys.'), maxLength: SECURITY_LIMITS.prefixLength },
    `The prefixes under which ${what} are recorded with their client.`,
  ),
  maxItems: SECURITY_LIMITS.prefixes,
});

const AUDIT = {
  retentionDays: {
    ...orNull(count('How long entries are kept; null keeps them forever.')),
    minimum: 1,
    maximum: SECURITY_LIMITS.retentionDays,
  },
  whenFull: choice(AUDIT_FULL_ACTIONS, 'What a node refuses while its log cannot be written.'),
  checkpoints: flag('Whether every member signs checkpoints of its log.'),
  reads: prefixes('reads'),
  writes: prefixes('writes'),
};

const SETTINGS = {
  policy: { ...orNull(text('The access policy, as YAML; null if roles alone decide.')), maxLength: LIMITS.configBytes },
  audit: object("What every member's audit log must do.", AUDIT),
  personalData: flag('Whether personal data is on.'),
  multiSignatures: flag('Whether multi-signatures are on.'),
  revoked: {
    ...list(
      object('A revoked key.', {
        name: { ...text('Whose key it is.'), maxLength: SECURITY_LIMITS.revokedNameLength },
        sha256: { ...text('The digest of the public key (SPKI, DER), as hex.'), pattern: '^[0-9a-f]{64}$' },
        expires: count('When its certificates have expired, in ms since the Unix epoch.'),
      }),
      'The keys whose certificates no member accepts. A change can only add to them. It is absent from the settings if there are none.',
    ),
    maxItems: SECURITY_LIMITS.revokedKeys,
  },
};

const SOURCE = choice(['cluster', 'files'], "Whether the log or each member's files decide the settings.");

const REPORT = {
  source: SOURCE,
  hasPolicy: flag('Whether an access policy is in force.'),
  differences: list(
    object('A member whose files differ from those of this node.', {
      member: text('Node ID.'),
      settings: list(choice(SETTING_NAMES, 'A setting.'), 'The settings that differ.'),
    }),
    'It is empty if the cluster decides.',
  ),
  tokenDifferences: list(text('Node ID.'), 'The members whose token files differ from that of this node.'),
  isApiOpen: flag('Whether this API serves callers without credentials.'),
  problems: list(
    object('A condition of this node that needs an operator.', {
      kind: choice(SECURITY_PROBLEM_KINDS, 'The kind of problem.'),
      message: text('What is wrong, and what to do.'),
    }),
    'The problems of this node.',
  ),
};

/** Schemas for the security settings and the record of credentials. */
export const SECURITY_SCHEMAS: Readonly<Record<string, Schema>> = {
  SecuritySettings: object('The settings on which all members must agree.', SETTINGS, ['revoked']),
  SecurityReport: object('The state of the security settings on this node.', REPORT),
  KeyRecord: object(
    'The TLS key of a client or member, a retired CA, a revoked invitation, or an issuer that has taken over.',
    {
      sha256: text(
        "The digest of the public key (SPKI, DER), the invitation's secret or the issuer's address, as hex.",
      ),
      name: text('Whose key it is.'),
      role: choice(KEY_ROLES, 'The role of a client, or what else the record is about.'),
      authority: text("The first 16 hex digits of the hash of the certificate's CA; empty if it is not known."),
      issued: count('When the certificate was issued, in ms since the Unix epoch; 0 if it is not known.'),
      expires: count('When the certificate expires. The record does not follow the renewals of members.'),
      isRevoked: flag('Present and true if the key is revoked.'),
      isTemporary: flag('Present and true if the client may not renew its certificate.'),
      signingKey: text("The member's Ed25519 key, as hex."),
      invitation: text('The ID of the invitation with which the member has joined.'),
      multisigKey: text("The digest of the member's ML-DSA-87 key, as hex."),
    },
    ['isRevoked', 'isTemporary', 'signingKey', 'invitation', 'multisigKey'],
  ),
  Credentials: object(
    'What the cluster has recorded about credentials.',
    {
      epoch: count('The epoch of this record.'),
      keys: list(ref('KeyRecord'), 'It is empty without an issuer.'),
      revoked: SETTINGS.revoked,
      isFull: flag('Whether the record is out of room, so that only the issuer may know some valid clients.'),
    },
    ['isFull'],
  ),
  SecurityState: object('The security settings in force on this node.', {
    ...REPORT,
    sha256: orNull(text("The digest of the cluster's settings; null while files decide.")),
    settings: ref('SecuritySettings'),
  }),
  SecurityChange: object(
    'A change of the security settings.',
    {
      settings: object(
        'The settings to change. With none, the cluster adopts those of this node.',
        { ...SETTINGS, audit: object('The audit requirements to change.', AUDIT, Object.keys(AUDIT)) },
        Object.keys(SETTINGS),
      ),
      replaces: orNull(text('The `replaces` of the plan. The change is refused if the settings have changed since.')),
      override: flag("Takes the other settings from this node's files, although the files of other members differ."),
      fromBackup: flag('Accepts saved settings that would be refused as new ones, with HS-2627 or HS-2629.'),
    },
    ['replaces', 'override', 'fromBackup'],
  ),
  SecurityPlan: object(
    'What a change of the security settings would do.',
    {
      source: SOURCE,
      replaces: orNull(text("The digest of the cluster's current settings; null while files decide.")),
      before: ref('SecuritySettings'),
      after: ref('SecuritySettings'),
      warnings: list(text('A warning.'), 'Likely mistakes, which do not prevent the change.'),
      policyWarnings: list(
        text('A warning.'),
        'The warnings about a policy that is new, or is the only setting given.',
      ),
    },
    ['policyWarnings'],
  ),
  SecurityChanged: object('The result of a change of the security settings.', {
    epoch: count('The current epoch.'),
    mechanism: text('Mechanism ID.'),
    effect: choice(['migrated', 'unchanged'], 'Whether this request ended an epoch.'),
    sha256: text('The digest of the settings.'),
    revision: orNull(count('The last revision under the previous settings; null if this node does not know it.')),
  }),
};
