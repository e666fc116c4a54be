import type { ErrorTable } from './entry.ts';

/** HS-260x and HS-261x: stake, reputation and voting weights. */
export const GOVERNANCE_ERRORS = {
  'HS-2601': {
    title: 'Governance not available',
    cause: 'Governance needs a Byzantine total-order mechanism, and stakes can change only after it has been enabled.',
    hint: 'Use simple-bft, pbft, tendermint, hotstuff or proof-of-stake, and run hypersync governance enable.',
    exit: 78,
    http: 409,
  },
  'HS-2602': {
    title: 'Stake or governance setting not allowed',
    cause:
      'A setting or a stake is out of range, or a member of the next epoch would hold less than the minimum stake, for example after it was slashed.',
    hint: 'hypersync governance status shows the stakes and the minimum. Set a stake with hypersync governance stake NODE AMOUNT.',
    exit: 65,
    http: 422,
  },
  'HS-2603': {
    title: 'Epoch not on record',
    cause:
      "The epoch has not begun, ended before the cluster kept a record, was skipped by a recovery, or is so old that it has been dropped from the cluster's record.",
    hint: 'hypersync governance epochs lists the epochs on record. For an older one, use an earlier export, or the epoch.began entry in the audit log of a member of that time.',
    exit: 65,
    http: 404,
  },
  'HS-2604': {
    title: 'No proof on record',
    cause: 'The node has not been convicted, or the cluster kept no proofs then, as at feature version 5.',
    hint: 'hypersync governance status lists the convictions. A conviction takes effect, and its proof is kept, when the epoch ends.',
    exit: 66,
    http: 404,
  },
  'HS-2605': {
    title: 'Proof of misbehavior is invalid',
    cause: 'The file is malformed, its statements do not conflict, or the given key has not signed them.',
    hint: 'Check that the key is the one that the member had in that epoch. Export the proof again from another member with hypersync governance export-proof.',
    exit: 65,
    http: 422,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const GOVERNANCE_CODES = {
  governanceUnavailable: 'HS-2601',
  governanceChangeRefused: 'HS-2602',
  epochNotOnRecord: 'HS-2603',
  proofNotOnRecord: 'HS-2604',
  invalidConvictionProof: 'HS-2605',
} as const satisfies Record<string, keyof typeof GOVERNANCE_ERRORS>;
