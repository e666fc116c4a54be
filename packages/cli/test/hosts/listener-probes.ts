/** @file Asks each listener of a node whether it lets the holder of a certificate in. */
import { connect } from 'node:http2';
import { request } from 'node:https';
import type { Credentials } from '@hypersync/network';
import type { Ports, TestHost } from './enrolled-cluster.ts';

const tlsOf = ({ ca, certificate: cert, key }: Credentials) => ({ ca, cert, key });

/** Resolves to whether an HTTP request succeeds, and to a test of whether its response still streams. */
export function callHttp(port: number, credentials: Credentials, path: string, body?: string) {
  const options = { ...tlsOf(credentials), agent: false, method: body === undefined ? 'GET' : 'POST' };
  const headers = { accept: 'text/event-stream, application/json' };
  return new Promise<{ isAccepted: boolean; isOpen: () => boolean }>((resolve) => {
    const sent = request(`https://127.0.0.1:${port}${path}`, { ...options, headers }, (response) => {
      response.on('error', () => {}).resume();
      resolve({ isAccepted: response.statusCode === 200, isOpen: () => !response.closed });
    });
    sent.on('error', () => resolve({ isAccepted: false, isOpen: () => false })).end(body);
  });
}

/** Opens a gRPC stream. Resolves to `accepted`, or else to the reason why it has ended. */
function callGrpc(port: number, credentials: Credentials, path: string, metadata = {}): Promise<string> {
  const session = connect(`https://127.0.0.1:${port}`, tlsOf(credentials));
  return new Promise<string>((resolve) => {
    session.on('error', ({ message }) => resolve(message));
    session
      .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...metadata })
      .on('response', (headers) => resolve(decodeURI(String(headers['grpc-message'] ?? 'accepted'))))
      .on('error', ({ message }) => resolve(message))
      .on('close', () => resolve('closed'));
  }).finally(() => session.destroy());
}

/** @param name The node as which the holder calls the peer port. */
export async function admissionsAt(
  { name: to, ports }: TestHost,
  credentials: Credentials,
  name: string,
): Promise<Record<keyof Ports, boolean>> {
  // A node looks at the lane only once it has accepted its peer, so an unknown lane shows that without taking the link.
  const metadata = {
    'hypersync-from': name,
    'hypersync-to': to,
    'hypersync-cluster': 'hypersync',
    'hypersync-lane': 'probe',
  };
  const [peer, client, etcd, rest] = await Promise.all([
    callGrpc(ports.peer, credentials, '/hypersync.network.v1.Peers/Exchange', metadata),
    callGrpc(ports.client, credentials, '/hypersync.client.v1.Clients/Talk'),
    callHttp(ports.etcd, credentials, '/v3/cluster/member/list', '{}'),
    callHttp(ports.rest, credentials, '/v1/node'),
  ]);
  return {
    peer: /must not dial|lane "probe"/.test(peer),
    client: client === 'accepted',
    etcd: etcd.isAccepted,
    rest: rest.isAccepted,
  };
}
