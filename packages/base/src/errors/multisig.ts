import type { ErrorTable } from './entry.ts';

/** HS-268x: ML-DSA-87 certificates of epochs and checkpoints, and receipts. */
export const MULTISIG_ERRORS = {
  'HS-2680': {
    title: 'Unusable key for multi-signatures',
    cause: 'A key file or the members file is malformed, lacks a member, or differs between the members.',
    hint: 'Create each key with hypersync multisig keygen, give all members the same members file, and restart those whose key or file was wrong.',
    exit: 78,
    http: 500,
  },
  'HS-2681': {
    title: 'Invalid multi-signature',
    cause: 'The certificate was changed, comes from another cluster, or has too few signatures of the trusted keys.',
    hint: 'Pass the members file of the epoch that the certificate names. If that is the one, do not trust the certificate.',
    exit: 80,
    http: 400,
  },
  'HS-2682': {
    title: 'Feature is not in this tier',
    cause: 'The configuration enables a feature that only higher tiers have.',
    hint: 'Remove the setting, or first move the cluster to the tier that the message names with hypersync upgrade --tier TIER.',
    exit: 77,
    http: 403,
  },
  'HS-2683': {
    title: 'Receipt does not prove the write',
    cause:
      'The receipt was changed, is for another request or cluster, has too few signatures, or states that the write had no effect.',
    hint: 'Check that the record is the export of this cluster, and that the write is the one that was sent. If so, do not trust the receipt.',
    exit: 80,
    http: 400,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const MULTISIG_CODES = {
  invalidMemberKeys: 'HS-2680',
  invalidMultiSignature: 'HS-2681',
  featureNotInTier: 'HS-2682',
  invalidReceipt: 'HS-2683',
} as const satisfies Record<string, keyof typeof MULTISIG_ERRORS>;
