import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { site, steps } from '@hypersync/base/steps';

const replaceMember = (): string =>
  'Do not repair the data directory, because this member may have voted on what it lost. Check its disk. ' +
  `Then ${steps().enable('rejoin')}, and it comes back by itself. ` +
  'If it does not, run hypersync members remove with its name on another member, and add it again with an empty data directory. ' +
  `If the other members have no quorum without this one, choose an intact member, and ${steps().recover('NAME')}, or see the manual on disaster recovery.`;

/** Whether an error says that the node's epoch, votes or consensus log are damaged. */
export function isLogLost(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && thrown.details['isLogLost'] === true;
}

function restoreSteps(directory: string, lengthFile: unknown): string {
  const byHand =
    `(1) Stop the node and check its disk. (2) Move ${directory} away, and keep it. ` +
    '(3) Start the node, which forms an empty cluster. (4) Run hypersync snapshot restore FILE --exact with the latest backup.';
  // Under a deployment, a node without data waits for its cluster instead of founding a new one.
  const rebuild = `Check its disk, copy ${directory}, and take the latest backup as FILE. Then ${steps().rebuild('MECHANISM', 1)}.`;
  const restore = site().kind === 'process' ? byHand : rebuild;
  if (typeof lengthFile !== 'string') return restore;
  return `${restore} Alternatively, to go on without the last writes, delete ${lengthFile} and start the node.`;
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
  let hint = `If the cluster has other members: ${replaceMember()} If this is its only member: ${restore}`;
  if (members === 1) hint = `This is the only member, so no peer has the data. ${restore}`;
  else if (members !== null) hint = replaceMember();
  return new HyperSyncError(codes.storageCorrupt, message, { hint, details: { ...details, isLogLost: true } });
}
