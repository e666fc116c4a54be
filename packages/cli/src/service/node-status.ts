import type { Node } from '@hypersync/host';
import { transferLines } from '../state-text.ts';

/** Leaves room in the line for the addresses, which scripts read. */
const MAX_REASON_LENGTH = 400;

export type DescribedNode = Pick<
  Node,
  'id' | 'isMember' | 'epoch' | 'descriptor' | 'leader' | 'health' | 'identity' | 'stateTransfer' | 'migrationTarget'
>;

/** Describes the present state of a node in one line, for `systemctl status`. */
export function nodeStatus(node: DescribedNode): string {
  const transfer = transferLines(node.stateTransfer).map(clause);
  if (!node.isMember) {
    const waiting = node.identity.waiting ?? `Node "${node.id}" is waiting to be added to the cluster`;
    return [clause(waiting), ...transfer].join('; ');
  }

  const { id, descriptor, epoch, leader, migrationTarget } = node;
  const { reason, members, mayStillFail } = node.health;
  const up = `${members.filter(({ state }) => state === 'up').length} of ${members.length} members up`;
  return [
    ...(reason === null ? [] : [`Not ready: ${clause(node.identity.waiting ?? reason.message)}`]),
    `Node "${id}" is running ${descriptor.id} ${descriptor.version}, epoch ${epoch.number}`,
    ...(descriptor.capabilities.leader ? [leader === null ? 'no leader' : `leader "${leader}"`] : []),
    mayStillFail < 0 ? `no quorum, ${up}` : `quorum, ${up}, ${mayStillFail} may fail`,
    ...(migrationTarget === null ? [] : [`changing to epoch ${migrationTarget.epoch}`]),
    ...transfer,
  ].join('; ');
}

const clause = (sentence: string): string => sentence.slice(0, MAX_REASON_LENGTH).replace(/\.$/, '');
