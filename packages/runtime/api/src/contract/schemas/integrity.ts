import { FINDING_KINDS } from '@hypersync/host';
import type { Schema } from '../operation.ts';
import { choice, count, flag, list, moment, object, orNull, ref, table, text } from '../schema.ts';

/** Schemas for the damage that members find and repair. */
export const INTEGRITY_SCHEMAS: Readonly<Record<string, Schema>> = {
  Integrity: object('What this node has found and repaired in its data since it started.', {
    damage: list(ref('Finding'), 'The findings that are not repaired yet, oldest first.'),
    found: table(count('Number of findings.'), 'All findings, by kind.'),
    repaired: table(count('Number of findings.'), 'The repaired findings, by kind.'),
    agreedAt: orNull(moment('When a majority last had the same state; null if none has yet.')),
    scrubbedAt: orNull(moment('When the node last finished verifying all its files; null if it has not yet.')),
    scrubbedBytes: count('Bytes that the node has read to verify its files.'),
  }),
  Finding: object('A damaged file, or a difference between the states of members.', {
    kind: choice(
      FINDING_KINDS,
      'A `divergence` is a difference from a majority, and a `dispute` one without a majority.',
    ),
    file: orNull(text('The path of the file; null for a difference between members.')),
    problem: text('What is wrong, as a sentence.'),
  }),
  ClusterCheck: object('The result of checking all members.', {
    isSound: flag('Whether every member was checked, has intact files, and agrees with the others.'),
    epoch: count('Current epoch.'),
    logIndex: orNull(count('The log entry after which the states were compared; null without total order.')),
    members: list(ref('MemberCheck'), 'Sorted by node ID.'),
  }),
  MemberCheck: object('The result of checking one member.', {
    id: text('Node ID.'),
    state: choice(
      ['agrees', 'differs', 'disputed', 'unknown', 'not-compared'],
      'A state `differs` from that of a majority, and is `disputed` if there is none. It is `not-compared` if members need not have the same.',
    ),
    digest: orNull(text('SHA-256 of the state, in hex; null if it is not known.')),
    damage: list(ref('Finding'), 'The damage that the member has not repaired.'),
    repaired: count('The number of findings that the member repaired during the check.'),
    problem: orNull(text('Why the member could not be checked; null if it was.')),
  }),
};
