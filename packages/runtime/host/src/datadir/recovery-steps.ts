import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';

const REPLACE_MEMBER =
  'Do not repair the data directory, because this member may have voted on what it lost. Check its disk. ' +
  'At feature version 4, start it with --rejoin true, and it comes back by itself. At an earlier version: ' +
  '(1) Create a node with a new name (hypersync certs), and start it. ' +
  '(2) On another member, run hypersync members add for it. ' +
  '(3) Run hypersync members remove with the name of this one. Swap steps 2 and 3 if the license has no spare place. ' +
  'If the other members have no quorum without this one, run hypersync recover --force-new-cluster on an intact member, or see the manual on disaster recovery.';

/** Whether an error says that the node's epoch, votes or consensus log are damaged. */
export function isLogLost(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && thrown.details['isLogLost'] === true;
}

function restoreSteps(directory: string, lengthFile: unknown): string {
  const steps =
    `(1) Stop the node and check its disk. (2) Move ${directory} away, and keep it. ` +
    '(3) Start the node, which forms an empty cluster. (4) Run hypersync snapshot restore FILE --exact with the latest backup.';
  if (typeof lengthFile !== 'string') return steps;
  return `${steps} Alternatively, to go on without the last writes, delete ${lengthFile} and start the node.`;
}

/**
 * Adds the operator's steps to an HS-2024 that no node can repair. Any other error is returned as it is.
 *
 * @param members The size of the cluster; null if the damage hides it.
 */
export function withRecoverySteps(thrown: unknown, directory: string, members: number | null): unknown {
  if (!isHyperSyncError(thrown) || thrown.code !== codes.storageCorrupt) return thrown;
  const { message, details } = thrown;
  const restore = restoreSteps(directory, details['lengthFile']);
  let hint = `If the cluster has other members: ${REPLACE_MEMBER} If this is its only member: ${restore}`;
  if (members === 1) hint = `This is the only member, so no peer has the data. ${restore}`;
  else if (members !== null) hint = REPLACE_MEMBER;
  return new HyperSyncError(codes.storageCorrupt, message, { hint, details: { ...details, isLogLost: true } });
}
