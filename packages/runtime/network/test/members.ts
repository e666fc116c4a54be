import { vi } from 'vitest';
import { issueCertificates, openTransport, type GrpcTransport, type TransportOptions } from '../src/index.ts';

export interface Received {
  readonly from: string;
  readonly channel: number;
  readonly bytes: Uint8Array;
  readonly lane: string;
}

export interface Member {
  readonly transport: GrpcTransport;
  readonly received: Received[];
  readonly suspicions: { readonly peer: string; readonly phi: number }[];
}

/** One authority and a certificate for each of these, for all tests of a file. */
export function testCertificates(...ids: string[]) {
  const { authority, nodes } = issueCertificates({ nodes: ids.map((id) => ({ id, hosts: ['127.0.0.1'] })) });
  return { authority, of: (id: string) => ({ ca: authority.certificate, ...nodes.get(id)! }) };
}

const certificates = testCertificates('n1', 'n2', 'n3');
export const credentialsOf = certificates.of;
export const testAuthority = certificates.authority;

/** Opens a transport on a free loopback port and records its callbacks. */
export async function openMember(self: string, options: Partial<TransportOptions> = {}): Promise<Member> {
  const received: Received[] = [];
  const suspicions: Member['suspicions'] = [];
  const transport = await openTransport({
    self,
    listen: '127.0.0.1:0',
    cluster: 'test',
    heartbeatInterval: 50,
    ...(options.insecure === true ? {} : { credentials: credentialsOf(self) }),
    handlers: {
      message: (from, channel, bytes, lane) => void received.push({ from, channel, bytes, lane }),
      suspicion: (peer, phi) => void suspicions.push({ peer, phi }),
      changed: () => {},
    },
    ...options,
  });
  return { transport, received, suspicions };
}

/** Gives every member the addresses of all. */
export function introduce(...members: readonly Member[]): void {
  const peers = members.map(({ transport }) => ({ id: transport.self, address: transport.address }));
  for (const { transport } of members) transport.connect(peers);
}

export const allConnected = ({ transport }: Member): boolean => transport.peers().every((peer) => peer.connected);

/** Waits until an assertion holds. The timeout is generous, so that it expires only on real failures. */
export const eventually = (assertion: () => void): Promise<void> =>
  vi.waitFor(assertion, { timeout: 30_000, interval: 5 });
