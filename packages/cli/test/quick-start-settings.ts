/** @file The ports and variables with which the quick start configures its nodes. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { reserveName } from '@hypersync/base/platform';
import { freePort } from '@hypersync/network';
import type { Variables } from './served-nodes.ts';

export const IDS = ['node-1', 'node-2', 'node-3'];

/** Returns a peer port whose default client and API ports are free too. */
export async function peerPort(): Promise<number> {
  for (;;) {
    const port = await freePort();
    if (port < 64_000 && (await isFree(port + 100)) && (await isFree(port + 1000))) return port;
  }
}

/** Reserves the port as `freePort` does, so that no other test is given it before the node listens. */
async function isFree(port: number): Promise<boolean> {
  if (!(await reserveName(`hypersync-port-${port}`))) return false;
  const server = createServer().listen(port, '127.0.0.1');
  const free = await once(server, 'listening').then(
    () => true,
    () => false,
  );
  if (free) await server[Symbol.asyncDispose]();
  return free;
}

export const sixVariables = (id: string, port: number, peers: readonly string[]): Variables => ({
  CONSENSUS_NODE_ID: id,
  CONSENSUS_BIND_ADDRESS: `127.0.0.1:${port}`,
  CONSENSUS_PEERS: peers.join(','),
  CONSENSUS_TLS_CERT: `cluster/${id}/node.crt`,
  CONSENSUS_TLS_KEY: `cluster/${id}/node.key`,
  CONSENSUS_TLS_CA: `cluster/${id}/ca.crt`,
});
