import type { ErrorTable } from '../entry.ts';

/** HS-12xx: verification of TUF metadata and signed artifacts. */
export const TRUST_ERRORS = {
  'HS-1201': {
    title: 'No trust anchor',
    cause:
      "This program is running from source. The vendor's TUF root is compiled into installer bundles and cannot be supplied at run time.",
    hint: 'Use the installer bundle from your vendor. Vendors build it with hyper-publish installer.',
    exit: 80,
    http: 500,
  },
  'HS-1202': {
    title: 'Root metadata rejected',
    cause:
      'A root.json in the chain is not signed by a threshold of both the previous root keys and its own root keys.',
    hint: 'Treat the registry as compromised until the vendor confirms the key rotation. Installed software keeps running.',
    exit: 80,
    http: 502,
  },
  'HS-1203': {
    title: 'Root version out of order',
    cause:
      'Each root must be exactly one version newer than the previous root, but the registry served a different version.',
    hint: 'The registry is broken or compromised. Notify the vendor and try again later.',
    exit: 80,
    http: 502,
  },
  'HS-1204': {
    title: 'Root rollback detected',
    cause: 'This host has already accepted a newer root than the newest one that is available now.',
    hint: "The registry is withholding a newer root, or the local trust directory is damaged. Try again with the vendor's own registry.",
    exit: 80,
    http: 502,
  },
  'HS-1205': {
    title: 'Signature threshold not met',
    cause:
      'The metadata of the role named in the message has too few valid signatures from the keys trusted for that role.',
    hint: 'Nothing was changed. Treat the registry as compromised, and ask the vendor whether the keys of this role were rotated.',
    exit: 80,
    http: 502,
  },
  'HS-1206': {
    title: 'Metadata rollback detected',
    cause:
      'The registry served signed metadata that is older than what this host has already accepted, or that omits a known role.',
    hint: "A mirror is stale, or old metadata is being replayed. Try again with the vendor's own registry.",
    exit: 80,
    http: 502,
  },
  'HS-1207': {
    title: 'Metadata has expired',
    cause:
      'The signed metadata is past its expiry date. Either the vendor did not renew it, or newer metadata is being withheld (a freeze attack).',
    hint: 'Check the system clock, then ask the vendor to publish a fresh timestamp.',
    exit: 80,
    http: 502,
  },
  'HS-1208': {
    title: 'File does not match its signed listing',
    cause:
      'A metadata or target file has a different length, digest or version than its parent role lists. This can be a mix-and-match attack.',
    hint: 'A mirror may be in the middle of an update, so try once more. If the error persists, treat the registry as compromised.',
    exit: 80,
    http: 502,
  },
  'HS-1209': {
    title: 'Tier is not published',
    cause: 'The signed catalog has no delegation for this tier.',
    hint: 'Choose one of the published tiers listed in the message.',
    exit: 80,
    http: 404,
  },
  'HS-1210': {
    title: 'Malformed signed metadata',
    cause:
      'A trust metadata file is invalid, for example because of a wrong type, an unreachable threshold, an invalid role name or a duplicate key.',
    hint: "Nothing was changed. The registry or the local trust directory is damaged; try again with the vendor's own registry.",
    exit: 80,
    http: 502,
  },
  'HS-1211': {
    title: 'Artifact does not match the signed manifest',
    cause: 'The size or SHA-512 digest of the tarball or signature bundle differs from the one in the tier manifest.',
    hint: 'Download it again. If the error persists, the registry has altered a published version: notify the vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1212': {
    title: 'Version is quarantined',
    cause: 'The vendor recalled this version as unsafe, so it cannot be installed or loaded.',
    hint: 'Run hyper-install upgrade to get the replacement, or hyper-install rollback to a generation without this version.',
    exit: 81,
    http: 410,
  },
  'HS-1213': {
    title: 'Invalid signature bundle',
    cause:
      'The Sigstore bundle is malformed, is not of the type that the policy requires, or does not contain exactly one signature.',
    hint: 'Nothing was changed. Report the affected package to the vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1214': {
    title: 'Signer is not allowed',
    cause:
      "The key that signed this package is unknown, is revoked, or is not authorized for the package by the vendor's signer policy.",
    hint: 'If the vendor rotated its keys, it must sign the package again. Otherwise treat the package as forged.',
    exit: 80,
    http: 502,
  },
  'HS-1215': {
    title: 'Invalid signature',
    cause: "The signature in the bundle does not verify against the signed statement and the signer's key.",
    hint: 'Nothing was changed on this host. The bundle was modified or forged; report it to the vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1216': {
    title: 'Signed statement does not match the artifact',
    cause: 'The signed statement is for a different package, version or digest, or has the wrong statement type.',
    hint: 'The signature bundle belongs to a different artifact. Treat the registry as compromised.',
    exit: 80,
    http: 502,
  },
  'HS-1217': {
    title: 'Provenance does not match the policy',
    cause:
      'The artifact is signed by a known key, but its builder or source repository is not the one that the policy requires.',
    hint: 'Ask the vendor where this version was built. Do not install it until the builder and source match the policy.',
    exit: 80,
    http: 502,
  },
  'HS-1218': {
    title: 'Trust metadata is missing',
    cause: 'The registry lacks a file that the trust chain requires. The URL may not point to a HyperSync registry.',
    hint: 'Check the registry URL. If it is correct, notify the vendor that the publication is incomplete.',
    exit: 69,
    http: 502,
  },
  'HS-1219': {
    title: 'Release is too old',
    cause:
      "The manifest's release number is below the minimum that is compiled into this program, stated in the license, or already accepted by this host.",
    hint: "An old catalog is being replayed, or a machine image was restored. Use the vendor's own registry.",
    exit: 80,
    http: 502,
  },
  'HS-1220': {
    title: 'Trust metadata exceeds a limit',
    cause: 'A metadata file exceeds its size limit, or the root chain has more rotations than one run follows.',
    hint: 'Legitimate metadata is far below these limits, so treat the registry as compromised. If the installer is very old, get a new one from the vendor.',
    exit: 80,
    http: 502,
  },
  'HS-1221': {
    title: 'Evidence policy is not trusted',
    cause:
      "evidence.json is missing, is older than one that this host has accepted, or is not signed through the vendor's ML-DSA anchor key.",
    hint: "Nothing was changed. Use the vendor's own registry or a current offline bundle. If the error persists, notify the vendor that its signing keys may be compromised.",
    exit: 80,
    http: 502,
  },
  'HS-1222': {
    title: 'Release demands weaker evidence',
    cause: 'The vendor no longer demands a kind of evidence that this host has seen it demand for the tier.',
    hint: 'Ask the vendor why. To accept the change, run the command again with --allow-weaker-evidence.',
    exit: 80,
    http: 502,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const TRUST_CODES = {
  noTrustAnchor: 'HS-1201',
  rootRejected: 'HS-1202',
  rootVersionOutOfOrder: 'HS-1203',
  rootRollback: 'HS-1204',
  signatureThresholdNotMet: 'HS-1205',
  metadataRollback: 'HS-1206',
  metadataExpired: 'HS-1207',
  metadataMismatch: 'HS-1208',
  tierNotPublished: 'HS-1209',
  malformedMetadata: 'HS-1210',
  artifactDigestMismatch: 'HS-1211',
  versionQuarantined: 'HS-1212',
  invalidSignatureBundle: 'HS-1213',
  signerNotAllowed: 'HS-1214',
  invalidSignature: 'HS-1215',
  statementSubjectMismatch: 'HS-1216',
  provenanceMismatch: 'HS-1217',
  metadataMissing: 'HS-1218',
  releaseTooOld: 'HS-1219',
  metadataTooLarge: 'HS-1220',
  untrustedEvidencePolicy: 'HS-1221',
  weakerEvidence: 'HS-1222',
} as const satisfies Record<string, keyof typeof TRUST_ERRORS>;
