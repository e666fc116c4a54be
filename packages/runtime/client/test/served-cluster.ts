import { setImmediate } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { clientHandler, type CreateNodeOptions, type Node } from '@hypersync/host';
import { openClientService, type ClientHandler, type ClientServiceOptions } from '@hypersync/network';
import { onTestFinished } from 'vitest';
import { hostWith } from '../../api/test/running.ts';
import { startNodes } from '../../host/test/running-nodes.ts';
import { connect, type Client, type ConnectOptions } from '../src/index.ts';

/** Nodes in this process, each with a client service. */
export interface ServedCluster extends AsyncDisposable {
  readonly nodes: readonly Node[];
  readonly addresses: readonly string[];
  /** Returns a client that is closed when the test ends. */
  client(options?: Partial<ConnectOptions>): Client;
}

export async function serveCluster(
  mechanism: string,
  size: number,
  options: Partial<CreateNodeOptions> = {},
): Promise<ServedCluster> {
  return serveNodes(await startNodes({ host: await hostWith(mechanism), mechanism, nodes: size, each: () => options }));
}

/** Opens a client service for each node. Disposing of the result also disposes of the nodes. */
export async function serveNodes(cluster: Pick<ServedCluster, 'nodes'> & AsyncDisposable): Promise<ServedCluster> {
  const services = await Promise.all(cluster.nodes.map((node) => open(clientHandler(node))));
  const addresses = services.map(({ address }) => address);
  return {
    nodes: cluster.nodes,
    addresses,
    client: (options) => clientOf(addresses, options),
    async [Symbol.asyncDispose]() {
      await Promise.all(services.map((service) => service.close({ drainMs: 0 })));
      await cluster[Symbol.asyncDispose]();
    },
  };
}

/** Serves a handler until the test ends, and returns the address. */
export async function serve(handler: ClientHandler, tokens: ClientServiceOptions['tokens'] = null): Promise<string> {
  const service = await open(handler, tokens);
  onTestFinished(() => service.close({ drainMs: 0 }));
  return service.address;
}

export function clientOf(addresses: readonly string[], options: Partial<ConnectOptions> = {}): Client {
  const client = connect({ addresses, insecure: true, ...options });
  onTestFinished(() => client.close());
  return client;
}

function open(handler: ClientHandler, tokens: ClientServiceOptions['tokens'] = null) {
  return openClientService({ listen: '127.0.0.1:0', insecure: true, tokens, handler });
}

/** Ends a client like the death of its process. Unlike `close`, that leaves its keys in the queues of locks. */
export async function kill(client: Client): Promise<void> {
  const closed = new HyperSyncError(codes.connectionLost, 'The client was killed.', { details: { closed: true } });
  client.execute = () => Promise.reject(closed);
  client.leases.stopAll();
  // Its contenders fail to leave, and so are forgotten.
  await setImmediate();
  await client.close();
}
