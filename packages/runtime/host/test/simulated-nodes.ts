import { connect, type Client, type ConnectOptions } from '@hypersync/client';
import { openClientService } from '@hypersync/network';
import { publicKeyOf } from '../../../../test/world/machine.ts';
import { SimulatedSockets } from '../../../../test/world/sockets.ts';
import { inWorld, type World, type WorldOptions } from '../../../../test/world/world.ts';
import { FEATURE_VERSION } from '../src/epoch/epoch.ts';
import type { Node } from '../src/node/node.ts';
import { clientHandler } from '../src/service/client-handler.ts';

type ServiceOptions = Parameters<typeof openClientService>[0];

export interface NodesOptions extends Omit<WorldOptions, 'mechanisms' | 'nodes'> {
  readonly mechanism: string;
  /** Further installed mechanisms. */
  readonly others?: readonly string[];
  readonly size: number;
}

export interface SimulatedNodes {
  readonly world: World;
  /** The first run of each node. */
  readonly nodes: readonly [Node, Node, Node, ...Node[]];
  /** What is closed after the scenario. */
  readonly opened: AsyncDisposableStack;
  /** Opens a client port for a node, and returns its `host:port`. */
  readonly serve: (node: Node, options?: Partial<Pick<ServiceOptions, 'handler' | 'tokens'>>) => Promise<string>;
  readonly client: (addresses: readonly string[], options?: Partial<ConnectOptions>) => Client;
}

/**
 * Runs a scenario on the simulated nodes n1, n2, ... once all are connected. Unlike `inServedCluster`, it loads neither
 * the CLI nor the server, and leaves the handler and the tokens of a client port to the test.
 */
export async function withNodes<T>(
  { mechanism, others = [], size, ...options }: NodesOptions,
  scenario: (cluster: SimulatedNodes) => Promise<T>,
): Promise<T> {
  const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const member = (id: string) => ({ publicKey: publicKeyOf(id) });
  const defaults = { featureVersion: FEATURE_VERSION, reporting: true, identity: {}, member, realIo: true } as const;
  const all = { ...defaults, ...options, mechanisms: [mechanism, ...others], nodes: ids };
  // It is outside the scenario, which stays unfinished if an oracle fails the run.
  using sockets = new DisposableStack();
  const { value } = await inWorld(all, async (world) => {
    sockets.use(new SimulatedSockets(world.simulation));
    const nodes = ids.map((id) => world.node(id)) as [Node, Node, Node];
    const hasMetAll = (node: Node): boolean => node.isMember && node.peers.every(({ connected }) => connected);
    await world.waitFor(() => nodes.every(hasMetAll), 20_000, 'the nodes do not connect');

    await using opened = new AsyncDisposableStack();
    // Both ends of a closed connection must learn of that before the clock stops.
    opened.defer(() => world.simulation.pass(5));
    return await scenario({
      world,
      nodes,
      opened,
      serve: async (node, { handler = clientHandler(node), tokens = null } = {}) => {
        const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens, handler });
        opened.defer(() => service.close({ drainMs: 0 }));
        return service.address;
      },
      client: (addresses, wishes) =>
        opened.adopt(connect({ addresses, insecure: true, ...wishes }), (client) => client.close()),
    });
  });
  return value;
}
