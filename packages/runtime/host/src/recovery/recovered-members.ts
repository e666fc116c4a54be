/** @file Chooses the members of a recovered cluster. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { ClusterMember, Genesis } from '../epoch/epoch.ts';
import { periodsSince } from '../epoch/epoch-history.ts';
import { membersOf, type BootstrapOptions } from '../node/bootstrap.ts';

/**
 * The members besides the survivor:
 *
 * - `peers`: those of the configuration.
 * - `last-epoch`: those of the survivor's last epoch. If the configuration no longer lists the members with which the
 *   survivor began, the operator has chosen others, and it applies instead.
 * - A list of names from either source.
 */
export type MemberChoice = 'peers' | 'last-epoch' | readonly NodeId[];

type Past = Pick<Genesis, 'epoch' | 'history'>;

/**
 * Returns the members of the recovered epoch, sorted by ID. Each has its address, because old members that follow into
 * that epoch have none configured for the new ones.
 *
 * @throws HS-1007 if a chosen name is unknown.
 */
export function recoveredMembers(
  past: Past,
  options: BootstrapOptions & { readonly hasStalePeers?: boolean },
  choice: MemberChoice,
): readonly ClusterMember[] {
  const { nodeId: self, peers, hasStalePeers = false } = options;
  const [recorded, configured] = [past.epoch.members, membersOf(options)];
  const usesPeers =
    choice === 'peers' || (choice === 'last-epoch' && !hasStalePeers && isEdited(past, self, idsOf(configured)));
  const candidates = usesPeers ? configured : [...recorded, ...(hasStalePeers ? [] : configured)];
  const chosen = typeof choice === 'string' ? idsOf(usesPeers ? configured : recorded) : choice;
  return [...new Set([self, ...chosen])].sort().map((id) => {
    const member = candidates.find((one) => one.id === id);
    if (member === undefined) throw unknownMember(id, recorded, hasStalePeers);
    const { address = '', hasMoved } = recorded.find((one) => one.id === id) ?? {};
    // The configured address wins, unless the member has moved, or `peers` is stale, was not chosen, and the epoch has
    // an address.
    if (hasMoved === true) return { ...member, address, hasMoved };
    if (hasStalePeers && !usesPeers && address !== '') return { ...member, address };
    return { ...member, address: peers.find((peer) => peer.id === id)?.address ?? address };
  });
}

/**
 * Whether the operator has edited the peers in the configuration. An unedited configuration matches the members of some
 * epoch up to the one that added this node, because it may have been written several epochs before that.
 */
function isEdited(past: Past, self: NodeId, configured: readonly NodeId[]): boolean {
  const periods = Array.from(periodsSince(past, 1), ({ members }) => idsOf(members));
  const untilJoined = periods.slice(0, periods.findIndex((ids) => ids.includes(self)) + 1);
  const isConfigured = (ids: readonly NodeId[]): boolean =>
    ids.every((id) => configured.includes(id)) && configured.every((id) => id === self || ids.includes(id));
  return !untilJoined.some(isConfigured);
}

const idsOf = (members: readonly { readonly id: NodeId }[]): readonly NodeId[] => members.map(({ id }) => id);

function unknownMember(id: NodeId, recorded: readonly ClusterMember[], hasStalePeers: boolean): HyperSyncError {
  return new HyperSyncError(
    codes.invalidConfiguration,
    `Node ${JSON.stringify(id)} is ${hasStalePeers ? 'not a member of the last epoch' : 'neither a member of the last epoch nor a configured peer'}. Nothing has changed.`,
    {
      hint: `The last members were ${idsOf(recorded).join(', ')}. Add a new one ${hasStalePeers ? 'after the recovery' : 'to peers first'}.`,
    },
  );
}
