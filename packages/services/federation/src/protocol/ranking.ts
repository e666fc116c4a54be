import type { Candidate, ElectionMethod } from './messages.ts';

/**
 * Orders candidates best first: the preferred leader, the higher priority, the higher epoch (only with
 * `highest-epoch`), and then the node ID that comes first in ASCII order.
 */
export function compareCandidates(a: Candidate, b: Candidate, method: ElectionMethod): number {
  return (
    Number(b.preferred) - Number(a.preferred) ||
    b.priority - a.priority ||
    (method === 'highest-epoch' ? b.epoch - a.epoch : 0) ||
    Number(a.nodeId > b.nodeId) - Number(a.nodeId < b.nodeId)
  );
}
