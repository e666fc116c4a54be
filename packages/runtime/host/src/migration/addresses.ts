/** @file Changes the addresses of members in the epoch record. */
import { isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { splitAddress } from '@hypersync/network';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';

type Addresses = Readonly<Record<NodeId, string>>;

const HOST_NAME = /^(?=.{1,253}$)(?![\d.]+$)\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$/;
const WILDCARD = /^[0.:]+$/;

/**
 * Returns the members of the next epoch with the given addresses. A member whose address was changed earlier keeps that
 * address.
 */
export function withAddresses(members: Epoch['members'], current: Epoch, addresses: Addresses = {}): Epoch['members'] {
  return members.map(({ hasMoved: _hasMoved, ...member }): ClusterMember => {
    if (Object.hasOwn(addresses, member.id)) return { ...member, address: addresses[member.id]!, hasMoved: true };
    const before = current.members.find(({ id }) => id === member.id);
    // Nobody updates the peers in the configuration of hosts that used `hypersync join`, so they may still list the
    // address of a former member with this name.
    const isReused = current.credentials?.some(({ role, name }) => role === 'member' && name === member.id) === true;
    if (before === undefined && isReused && member.address !== '') return { ...member, hasMoved: true };
    if (before?.hasMoved !== true) return member;
    return { ...member, address: member.address || before.address, hasMoved: true };
  });
}

/** Returns the members to which `next` gives a new address. */
export function movedBetween(current: Epoch, next: Epoch): Epoch['members'] {
  const isUnchanged = ({ id, address }: ClusterMember): boolean =>
    current.members.some((before) => before.id === id && before.hasMoved === true && before.address === address);
  return next.members.filter((member) => member.hasMoved === true && !isUnchanged(member));
}

/**
 * Checks the new addresses in a request.
 *
 * @param addressOf Returns the address at which this node knows a member.
 * @throws HS-1007 if a name is not a member's, or an address is invalid or taken.
 */
export function checkAddresses(
  addresses: Addresses,
  { members }: Epoch,
  addressOf: (member: NodeId) => string | undefined,
): void {
  const wanted = new Map(Object.entries(addresses));
  for (const [member, address] of wanted) {
    if (!members.some(({ id }) => id === member)) throw invalid(`Node ${JSON.stringify(member)} is not a member.`);
    const problem = addressProblem(address);
    if (problem !== null) throw invalid(`The address ${JSON.stringify(address)} of node "${member}" ${problem}.`);
    const owner = members.find(({ id }) => id !== member && (wanted.get(id) ?? addressOf(id)) === address);
    if (owner !== undefined) throw invalid(`Nodes "${member}" and "${owner.id}" cannot share the address ${address}.`);
  }
}

function addressProblem(address: string): string | null {
  const { host, port } = splitAddress(address) ?? { host: '', port: 0 };
  if (port === 0) return 'is not of the form host:port, with a port from 1 to 65535';
  if (isIP(host) === 0) return HOST_NAME.test(host) ? null : 'has neither an IP address nor a host name';
  return WILDCARD.test(host) ? 'is a wildcard, which other hosts cannot dial' : null;
}

function invalid(message: string): HyperSyncError {
  return new HyperSyncError(codes.invalidConfiguration, message, {
    hint: 'Name a member and the address at which the others reach it, such as b=10.0.0.9:7000. Nothing has changed.',
  });
}
