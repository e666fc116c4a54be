/** @file The errors with which a node that is out of its cluster answers clients. */
import { codes, HyperSyncError } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import type { NodeId } from '@hypersync/interface';
import type { Expulsion } from '@hypersync/network';
import type { StoredExclusion } from '../datadir/exclusion-file.ts';
import type { Lifecycle } from './state.ts';

/** Returns the error for a node that is not a member of a new epoch, although it has not been convicted. */
export function removedError(self: NodeId, epoch: number): HyperSyncError {
  return notMemberError(self, `it was removed in epoch ${epoch}`, { isPlanned: true });
}

/** Returns the error for a node that has been expelled. The hint has the commands that bring it back. */
export function expelledError(node: Pick<Lifecycle, 'setup' | 'epoch'>, expulsion: Expulsion): HyperSyncError {
  const { self } = node.setup;
  const { offence, epoch, requiredStake } = expulsion;
  const hypersync = steps().hypersync('MEMBER');
  const commands = [
    ...(requiredStake === null ? [] : [`${hypersync} governance stake ${self} ${requiredStake}`]),
    `${hypersync} members add ${entryOf(node)} --allow-weaker`,
  ];
  return new HyperSyncError(
    codes.nodeNotInCluster,
    `Node "${self}" is no longer a member of the cluster: it was expelled, because its key signed conflicting messages in epoch ${epoch} (${offence}).`,
    {
      hint: `Use another member meanwhile. If a copy of this node runs, stop the copy. If its key may have been stolen, add a node with a new name and key instead. To bring this node back, leave it running. On a member, run ${commands.join(', and then ')}.`,
      details: { offence },
    },
  );
}

/** Returns the arguments of `members add` that describe this node as it was in its last epoch. */
function entryOf({ setup, epoch }: Pick<Lifecycle, 'setup' | 'epoch'>): string {
  const { members, governance } = epoch!.record;
  const own = members.find(({ id }) => id === setup.self)!;
  const address = (own.address || setup.address || 'HOST:PORT').replace(/^(0\.0\.0\.0|\[::\]):/, 'HOST:');
  // Under governance, the record has a computed weight.
  const weight = governance === undefined && own.weight !== 1 ? ` --weight ${own.weight}` : '';
  return `${own.id}=${address} --public-key ${own.publicKey}${weight}`;
}

/** Returns the error for a node that infers its removal from peers' refusals, which a wrong setup can cause too. */
export function presumedRemovedError(self: NodeId): HyperSyncError {
  return notMemberError(self, 'the other members do not recognize it', { isPlanned: false });
}

/** Returns the error for a node that has found an exclusion in its data directory, or is storing one. */
export function exclusionError(node: Lifecycle, { kind, expulsion }: StoredExclusion): HyperSyncError {
  const { self } = node.setup;
  if (expulsion !== undefined) return expelledError(node, expulsion);
  if (kind === 'refused') return presumedRemovedError(self);
  if (kind === 'removed') return notMemberError(self, 'it was removed', { isPlanned: true });
  return new HyperSyncError(
    codes.nodeNotRunning,
    `Node "${self}" has stopped serving, because its cluster was founded under the names of an older one. That may be a single old host, so first run hypersync status on the members of both. Then stop the members of the cluster that you do not want, and copy their data directories if you need their writes. For each, ${steps().joinOther('NAME')}. If you keep this cluster, also delete the file "excluded" in this node's data directory, and restart it.`,
    { hint: 'Use another member meanwhile.' },
  );
}

function notMemberError(self: NodeId, reason: string, { isPlanned }: { isPlanned: boolean }): HyperSyncError {
  const message = `Node "${self}" is no longer a member of the cluster: ${reason}.`;
  const hint = `Use another member. To make this node a member again, ${steps().admit}.`;
  return new HyperSyncError(codes.nodeNotInCluster, message, { hint, details: isPlanned ? { planned: true } : {} });
}

const REJOINS = 'It keeps its files, and waits for the other members to readmit it.';
const replaceData = (): string =>
  `Stop it, and put its current data directory back if you have that. Otherwise copy the directory if you need writes that only it has. Then ${steps().rejoin()}.`;

/** Returns the error for a node that came back to an epoch after losing its state. */
export function stateLostError(self: NodeId, epoch: number, { rejoins = false } = {}): HyperSyncError {
  const message = `Node "${self}" took part in epoch ${epoch} with a different data directory, or with a newer state of this one. Votes and log entries of that epoch are lost, so it cannot catch up safely.`;
  return new HyperSyncError(codes.storageCorrupt, message, {
    hint: rejoins ? REJOINS : replaceData(),
    details: { node: self, epoch },
  });
}

/** Returns the error for a node that waits for an epoch. Its code makes clients try another member. */
export function waitingError(message: string, { isRejoining }: { isRejoining: boolean }): HyperSyncError {
  const options = isRejoining
    ? { hint: 'If another member is ready, use it meanwhile.', details: { isRejoining } }
    : {};
  return new HyperSyncError(codes.nodeNotRunning, message, options);
}
