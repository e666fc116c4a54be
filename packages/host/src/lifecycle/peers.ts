import type { PeerAddress } from '@hypersync/network';
import type { ClusterMember } from '../epoch/epoch.ts';
import type { NodeParts } from './deps.ts';

/** The others among these members, each once, and where they are: as this node's own configuration says, else as the epoch's record does. */
export function contactsOf(
  members: readonly ClusterMember[],
  { self, addressOf }: Pick<NodeParts, 'self' | 'addressOf'>,
): readonly PeerAddress[] {
  const peers = new Map(members.map(({ id, address }) => [id, { id, address: addressOf(id) ?? address }]));
  peers.delete(self);
  return [...peers.values()];
}
