import type { Schema } from '../operation.ts';
import { choice, count, flag, list, moment, object, orNull, ref, refOrNull, TIER, text } from '../schema.ts';

/** Schemas for a node's installation, health and errors. */
export const NODE_SCHEMAS: Readonly<Record<string, Schema>> = {
  Problem: object(
    'An error response (RFC 9457). Programs should compare `code`.',
    {
      type: text('Path of a page on this server that explains the code.'),
      title: text('Short description of the error code.'),
      status: { type: 'integer', minimum: 400, maximum: 599, description: 'HTTP status of the response.' },
      detail: text('Description of this occurrence.'),
      code: { type: 'string', pattern: '^HS-\\d{4}$', description: 'Stable error code.' },
      hint: text('Suggested next step.'),
      details: { type: 'object', description: 'Machine-readable details. The fields depend on `code`.' },
    },
    ['details'],
  ),
  ErrorInfo: object('Explanation of an error code.', {
    code: { type: 'string', pattern: '^HS-\\d{4}$', description: 'Stable error code.' },
    title: text('Short description of the error code.'),
    cause: text('Why the error occurs.'),
    hint: text('Suggested remedy.'),
    status: count('HTTP status.'),
    exit: count('Exit code of the command-line programs.'),
  }),
  Installation: object('The installation of a node and the signers of its plugins.', {
    node: orNull(text('Node ID; null while the node is starting.')),
    generation: count('Number of the running generation.'),
    tier: TIER,
    title: text('Display name of the tier.'),
    release: count('Release number of the signed tier manifest.'),
    issued: moment('When the manifest was signed.'),
    runtime: text('Runtime version.'),
    maxNodes: count('Maximum nodes per cluster under the tier and license; 0 for no limit.'),
    license: refOrNull('License', 'Null if the tier requires no license.'),
    plugins: list(ref('Plugin'), 'Sorted by mechanism ID.'),
    quarantined: list(ref('Quarantine'), 'Quarantined packages that this node is still running.'),
    audit: refOrNull('AuditHead', 'Null if the node keeps no audit log.'),
  }),
  Quarantine: object('A package version that the vendor has recalled. A node cannot start with it.', {
    name: text('Package name.'),
    version: text('Package version.'),
    reason: text('The reason that the vendor gave.'),
    replacement: orNull(text('The version to use instead; null if there is none.')),
  }),
  License: object('The license of this installation. Its expiry never stops a running cluster.', {
    customer: text('The ID of the customer.'),
    serial: text('Serial number.'),
    tier: text('Licensed tier.'),
    expires: orNull(
      moment(
        'Expiry time; null if the license has no end. New installations are blocked once the grace period after it has ended.',
      ),
    ),
    graceDays: count('Length of the grace period, in days.'),
  }),
  Plugin: object('A verified plugin.', {
    mechanism: text('Mechanism ID.'),
    version: text('Plugin version.'),
    sha512: text('SHA-512 of the package archive, in hex.'),
    keys: list(text('Key ID.'), 'Keys whose signatures were verified.'),
    mode: text('Signing mode.'),
    provenance: orNull({
      type: 'object',
      description: 'Builder and source of the plugin; null if there is no provenance.',
      properties: { builder: text('ID of the builder.'), source: text('The source from which it was built.') },
      required: ['builder', 'source'],
    }),
    additionalEvidence: refOrNull('AdditionalEvidence', 'Null if the installation has no evidence policy.'),
  }),
  AdditionalEvidence: object('What was verified under the vendor’s evidence policy.', {
    algorithm: text('Algorithm of the main signature.'),
    hsm: flag('Whether the vendor states that the key of the main signature is in an HSM.'),
    mlDsaKey: orNull(text('ID of the ML-DSA-87 key; null if the tier demands no such signature.')),
    timestamps: list(
      object('An RFC 3161 timestamp.', {
        time: text('Signed time, in ISO 8601 format.'),
        authority: text('Serial number of the authority’s certificate, in hex.'),
      }),
      'Verified timestamps.',
    ),
    logEntries: list(
      object('An entry of a transparency log.', {
        log: text('URL of the log.'),
        logId: text('ID of the log.'),
        index: text('Index of the entry, in decimal.'),
        time: orNull(text('Time of inclusion, in ISO 8601 format; null if the log did not sign one.')),
      }),
      'Verified log entries.',
    ),
    identity: orNull(
      object('The holder of the keyless certificate; null if there is none.', {
        issuer: text('OIDC issuer.'),
        identity: text('Certified identity.'),
      }),
    ),
  }),
  AuditHead: object('The last entry of the audit log. Record it elsewhere to detect truncation later.', {
    number: count('Entry number.'),
    hash: text('Entry hash, in hex.'),
  }),
  Health: object('Response to a successful probe.', {
    status: choice(['ok'], 'Always `ok`. A failed probe returns a problem document.'),
  }),
};
