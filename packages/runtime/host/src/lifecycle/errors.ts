/** @file The errors with which a node that is out of its cluster answers clients. */
import { codes, HyperSyncError } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import type { NodeId } from '@hypersync/interface';
import type { Genesis } from '../epoch/epoch.ts';

/**
 * Returns the error for a node that is not a member of a new epoch. The removal is planned unless the node has been
 * convicted since it entered `lastEpoch`.
 */
export function removedError(self: NodeId, lastEpoch: number, { epoch, convictions = [] }: Genesis): HyperSyncError {
  const isConvicted = convictions.some((one) => one.member === self && one.epoch >= lastEpoch);
  return notMemberError(self, `it was removed in epoch ${epoch.number}`, { isPlanned: !isConvicted });
}

/** Returns the error for a node that infers its removal from peers' refusals, which a wrong setup can cause too. */
export function presumedRemovedError(self: NodeId): HyperSyncError {
  return notMemberError(self, 'the other members do not recognize it', { isPlanned: false });
}

/** Returns the error for a node that has found an exclusion in its data directory, or is storing one. */
export function exclusionError(self: NodeId, cause: 'refused' | 'removed' | 'superseded'): HyperSyncError {
  if (cause === 'refused') return presumedRemovedError(self);
  if (cause === 'removed') return notMemberError(self, 'it was removed', { isPlanned: true });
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
