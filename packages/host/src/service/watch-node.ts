import type { Place } from '@hypersync/network';
import type { Node } from '../node/node.ts';
import type { JournalReader } from '../telemetry/watch-buffer.ts';

/**
 * Decisions from one on, as far as this node keeps them (total order), or from now on, and what else happens from now on. First comes a
 * bearing, and another one wherever decisions are missing. Ends with the node. Throws HS-2020 before it is a member.
 */
export function watchNode({ descriptor, epoch, member, record }: Node, from: Place | null): JournalReader {
  const ordered = descriptor.guarantee === 'total-order';
  const present = { epoch: epoch.number, index: ordered ? member.state.applied + 1 : 1 };
  return record.journal.read(from, present, ordered);
}
