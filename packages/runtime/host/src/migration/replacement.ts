/** @file Gives a member's place to a node of the same name that has an empty data directory. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { replacedBetween } from '../epoch/identity.ts';
import { movedBetween } from './addresses.ts';
import { hasIdentity } from '../epoch/old-rules.ts';

/**
 * Checks the names of the members that a request replaces.
 *
 * @throws HS-1007 unless each name is that of another member of both epochs.
 * @throws HS-2053 if the epoch is too old to tell two nodes of one name apart.
 */
export function checkReplacement(replaces: readonly NodeId[], self: NodeId, current: Epoch, next: Epoch): void {
  if (replaces.length > 0 && !hasIdentity(current))
    throw new HyperSyncError(
      codes.migrationNotPossible,
      'The feature version is too low to replace a member under its own name.',
      { hint: 'Give the new node another name.' },
    );

  for (const name of replaces) {
    if (name === self) throw invalid(`Node "${self}" cannot replace itself.`);
    if (![current, next].every(({ members }) => members.some(({ id }) => id === name)))
      throw invalid(`Node ${JSON.stringify(name)} is not a member that stays, so it cannot be replaced by name.`);
  }
}

/** Returns an epoch without the members that are being replaced, whose successors then count as new members. */
export function withoutReplaced(epoch: Epoch, replaces: readonly NodeId[] = []): Epoch {
  return { ...epoch, members: epoch.members.filter(({ id }) => !replaces.includes(id)) };
}

/** Whether each of these members has a new storage ID in the later epoch. */
export function areReplaced(before: Epoch, after: Epoch, replaces: readonly NodeId[] = []): boolean {
  return replaces.every((name) => replacedBetween(before, after).includes(name));
}

/** Whether a member has the same key and address in both epochs. */
export function keepsKeyAndAddress(current: Epoch, next: Epoch, name: NodeId): boolean {
  const [before, after] = [current, next].map(({ members }) => members.find(({ id }) => id === name));
  return before?.publicKey === after?.publicKey && !movedBetween(current, next).some(({ id }) => id === name);
}

function invalid(message: string): HyperSyncError {
  return new HyperSyncError(codes.invalidConfiguration, message, {
    hint: 'Start the new node, and send the request to a member that keeps its data. Nothing has changed.',
  });
}
