import { GOVERNANCE_RANGES, MAX_STAKE } from '@hypersync/host';
import type { Schema } from '../operation.ts';
import { amount, choice, CONFIG, count, flag, list, object, orNull, ref, table, text } from '../schema.ts';

const setting = (name: keyof typeof GOVERNANCE_RANGES, description: string): Schema => ({
  type: 'integer',
  minimum: GOVERNANCE_RANGES[name].min,
  maximum: GOVERNANCE_RANGES[name].max,
  description,
});

const SETTINGS = {
  minimumStake: setting('minimumStake', 'The stake that every member must hold.'),
  slashPercent: setting('slashPercent', 'The share of its stake that a convicted member loses, in percent.'),
  epochSeconds: setting('epochSeconds', 'The time after which the members end an epoch to recompute the weights.'),
};
const OFFENCE = { offence: text('The kind of misbehavior.'), epoch: count('The epoch in which it happened.') };

/** Schemas for stakes, voting weights and past epochs. */
export const GOVERNANCE_SCHEMAS: Readonly<Record<string, Schema>> = {
  Governance: object('Stakes, voting weights and threats, as seen by this node.', {
    node: text('ID of the responding node.'),
    epoch: count('Epoch number.'),
    mechanism: text('Mechanism ID.'),
    state: choice(
      ['off', 'active', 'suspended'],
      '`suspended` means that the ledger is kept under a mechanism that governance does not apply to.',
    ),
    settings: orNull(object('The governance settings; null if it is off.', SETTINGS)),
    threat: object('The threat level, which follows from the committed convictions.', {
      level: choice(['normal', 'elevated', 'high'], 'Threat level.'),
      threshold: amount('Fraction of the voting weight that a certificate waits for.'),
      detectionRate: amount('Fraction of members that were convicted in recent epochs.'),
    }),
    members: list(ref('MemberStanding'), 'The members, followed by other nodes that hold stake or were convicted.'),
    forks: list(
      object('A proven equivocation.', {
        member: text('Node ID.'),
        ...OFFENCE,
        status: choice(
          ['active', 'resolved', 'failed'],
          '`active` until its epoch ends, then `resolved` if the member lost its vote and otherwise `failed`.',
        ),
      }),
      'All convictions, and the equivocations that this node has seen since it started.',
    ),
    diverged: list(text('Node ID.'), 'Peers that started this epoch with another record or state than this node.'),
  }),
  MemberStanding: object('The stake, reputation and voting weight of one node.', {
    id: text('Node ID.'),
    isMember: flag('Whether it is a member of the current epoch.'),
    stake: orNull(count('Bonded stake; null without an account.')),
    unbonding: orNull(count('Withdrawn stake that can still be slashed; null without an account.')),
    reputation: orNull(amount('From 0 to 1; null if it is not tracked.')),
    uptime: orNull(amount('The last decided uptime, from 0 to 1; null if it is not tracked.')),
    weight: amount('Fraction of the voting weight that the mechanism gives it.'),
    isQuarantined: flag('Whether this node throttles its messages on suspicion. Its vote still counts.'),
    evidence: list(
      object('Proof of misbehavior.', { ...OFFENCE, isConviction: flag('Whether it has cost the node its vote.') }),
      'The proofs against it.',
    ),
  }),
  MultiSignatures: object("The state of this node's multi-signatures.", {
    stopped: orNull(
      object('Why the node completes no certificates; null while it does.', {
        reason: choice(['members-file', 'key-mismatch', 'too-few-signers', 'failed'], 'Kind of problem.'),
        message: text('What is wrong.'),
        hint: text('The next step.'),
      }),
    ),
    surplusKeys: list(
      text('Node ID.'),
      'The non-members in the members file, if they raise the number of signatures that verification needs.',
    ),
  }),
  StakeHistory: object(
    'The retained changes to all stakes.',
    {
      changes: list(
        object('One change.', {
          member: text('Node ID.'),
          epoch: count('The epoch in which it took effect, or for a slash that of the offense.'),
          change: choice(['registered', 'deposited', 'unbonding', 'paid-out', 'slashed'], 'Kind of change.'),
          amount: count('The amount of stake.'),
          offence: text('The reason for a slash; otherwise empty.'),
        }),
        'Oldest first.',
      ),
      epochs: list(ref('EpochPeriod'), 'The last 64 periods of unchanged members and weights, oldest first.'),
    },
    ['epochs'],
  ),
  ConvictionProof: object('A conviction, with all that is needed to verify it.', {
    member: text('ID of the convicted node.'),
    publicKey: text('Its Ed25519 key in that epoch, as 64 hex digits.'),
    ...OFFENCE,
    mechanism: text('Mechanism ID.'),
    config: CONFIG,
    members: list(
      object('One member.', { id: text('Node ID.'), weight: count('The voting weight in effect.') }),
      'The members of that epoch, sorted by ID.',
    ),
    evidence: text("The signed statements in the mechanism's own encoding, as base64."),
  }),
  Epochs: object(
    "A page of the cluster's record of its epochs.",
    {
      clusterId: orNull(text("The cluster's ID; null until it is founded.")),
      recordedSince: count('The oldest epoch on record.'),
      periods: list(ref('EpochPeriod'), 'Oldest first.'),
      next: orNull(count('The `since` of the next page; null on the last one.')),
    },
    ['clusterId'],
  ),
  EpochPeriod: object('Consecutive epochs with the same mechanism, settings, members and voting weights.', {
    firstEpoch: count('The first epoch of the period.'),
    lastEpoch: count('Its last epoch so far.'),
    mechanism: text('Mechanism ID.'),
    config: CONFIG,
    members: list(
      object(
        'One member.',
        {
          id: text('Node ID.'),
          weight: count('The recorded weight.'),
          votingWeight: count('The weight of its vote, if the mechanism caps the recorded one.'),
          publicKey: text('Its Ed25519 key as 64 hex digits; empty if it has none.'),
        },
        ['votingWeight'],
      ),
      'Sorted by ID.',
    ),
  }),
  GovernanceChange: object(
    'What to change in the next epoch. With only `fromEpoch`, the weights are recomputed.',
    {
      fromEpoch: {
        type: 'integer',
        minimum: 1,
        description:
          'The epoch on which the request is based. It is rejected if anything but scheduled epochs has changed the cluster since.',
      },
      dryRun: flag('Checks the change, and does not make it.'),
      enabled: flag('Enables governance, or disables it and discards its ledger.'),
      ...SETTINGS,
      stakes: {
        ...table({ type: 'integer', minimum: 0, maximum: MAX_STAKE }, 'The stakes to set, by node ID.'),
        maxProperties: 256,
      },
    },
    ['dryRun', 'enabled', 'stakes', ...Object.keys(SETTINGS)],
  ),
};
