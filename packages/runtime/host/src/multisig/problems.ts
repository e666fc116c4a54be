/** @file Explains why a node completes no certificates. */
import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { MultiSignatureProblem } from '../telemetry/multisig-status.ts';

/** The members whose answers a message quotes. */
const MAX_QUOTED = 5;

/** Describes a members file that is unusable. */
export function membersFileProblem({ message }: HyperSyncError): MultiSignatureProblem {
  const hint =
    'Give the members file of every node one line for each member, as hypersync multisig keygen prints it. That needs no restart.';
  return { reason: 'members-file', message, hint };
}

/** Describes recorded keys that no peer provides. */
export function missingKeysProblem(members: readonly NodeId[]): MultiSignatureProblem {
  return {
    reason: 'members-file',
    message: `No reachable member has the keys with which these nodes joined: "${members.join('", "')}".`,
    hint: 'Start them with the ml-dsa.key that they had then, or replace their hosts.',
  };
}

/** Describes members whose signatures do not verify. */
export function mismatchProblem(members: readonly NodeId[]): MultiSignatureProblem {
  return {
    reason: 'key-mismatch',
    message: `The signatures of these nodes do not verify with the members file: "${members.join('", "')}".`,
    hint: 'Give every node the same members file, and run hypersync validate on these nodes to check their keys against it.',
  };
}

/**
 * Describes the members that do not sign.
 *
 * @param refusals What each member that has not signed last answered.
 */
export function tooFewProblem(refusals: ReadonlyMap<NodeId, string>): MultiSignatureProblem {
  const answers = [...refusals].sort(([a], [b]) => (a < b ? -1 : 1)).map(([id, why]) => `Node "${id}": ${why}`);
  const more = answers.length > MAX_QUOTED ? [`${answers.length - MAX_QUOTED} more do not sign.`] : [];
  return {
    reason: 'too-few-signers',
    message: ['Too few members sign.', ...answers.slice(0, MAX_QUOTED), ...more].join(' '),
    hint: 'More than two thirds of the members and of the weight must sign. Start those that are down, and check consensus.multi_signatures and the members file on the others.',
  };
}
