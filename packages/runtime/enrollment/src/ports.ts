import { connect } from 'node:net';
import { formatAddress, parseAddress } from '@hypersync/network';

/**
 * The distance from a member's peer port to its API port. It is fixed, because the cluster knows only the peer
 * addresses.
 */
export const API_PORT_OFFSET = 1000;

const PROBE_MS = 4000;

/** Returns the address of a member's API. */
export function apiAddressOf(peerAddress: string): string {
  const { host, port } = parseAddress(peerAddress);
  return formatAddress({ host, port: port + API_PORT_OFFSET });
}

/** The result of {@link probe}. */
export type Reachability = { readonly kind: 'open' } | { readonly kind: 'refused' | 'blocked'; readonly why: string };

/** Opens a TCP connection and closes it. A refusal shows that the host is reachable, but nothing listens. */
export function probe(address: string): Promise<Reachability> {
  return new Promise((resolve) => {
    const socket = connect({ ...parseAddress(address), timeout: PROBE_MS });
    const finish = (result: Reachability): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => finish({ kind: 'open' }));
    socket.once('timeout', () => finish({ kind: 'blocked', why: `there was no answer within ${PROBE_MS / 1000} s` }));
    socket.once('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') finish({ kind: 'refused', why: 'the connection was refused' });
      else finish({ kind: 'blocked', why: `the connection failed with ${code}` });
    });
  });
}

/** The distance from a member's peer port to the default port of an issuer on the same host. */
export const ISSUER_PORT_OFFSET = 443;

/** Returns the address that an issuer has by default on the host of a member. */
export function issuerAddressOf(peerAddress: string): string {
  const { host, port } = parseAddress(peerAddress);
  return formatAddress({ host, port: port + ISSUER_PORT_OFFSET });
}

/** Returns where to look for an issuer: at its address, and then on the hosts to which it may have moved. */
export function issuerAddresses(address: string, members: readonly { readonly address: string }[]): readonly string[] {
  const hosts = members.filter((member) => member.address !== '');
  return [...new Set([address, ...hosts.map((member) => issuerAddressOf(member.address))])];
}
