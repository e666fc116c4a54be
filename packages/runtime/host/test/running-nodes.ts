import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import type { Host } from '../src/plugins/host.ts';
import { publicKeyOf } from '../src/driver/key-ring.ts';
import type { StateMachine } from '@hypersync/state';
import { createNode, type CreateNodeOptions } from '../src/create-node.ts';
import type { Node } from '../src/node/node.ts';

/** The nodes of one cluster, with real disks and a real network (loopback, without TLS). */
export interface RunningNodes extends AsyncDisposable {
  readonly nodes: readonly Node[];
  /** Starts a stopped node from its data directory. */
  startAgain(id: string): Promise<Node>;
}

/** Starts nodes named n1, n2, ... and waits until all are connected. */
export async function startNodes(options: {
  readonly host: Host;
  readonly mechanism: string;
  readonly nodes: number;
  readonly weights?: Readonly<Record<string, number>>;
  readonly each?: (id: string) => Partial<CreateNodeOptions>;
  readonly machine?: (() => StateMachine) | undefined;
}): Promise<RunningNodes> {
  const { host, mechanism, each } = options;
  const folder = mkdtempSync(join(tmpdir(), 'hypersync nodes '));
  const members = await Promise.all(
    Array.from({ length: options.nodes }, async (_, i) => {
      const { privateKey } = generateKeyPairSync('ed25519');
      const signingKey = privateKey.export({ type: 'pkcs8', format: 'pem' });
      const address = `127.0.0.1:${await freePort()}`;
      const id = `n${i + 1}`;
      return {
        peer: { id, address, weight: options.weights?.[id] ?? 1, publicKey: publicKeyOf(privateKey) },
        signingKey,
      };
    }),
  );
  const start = ({ peer, signingKey }: (typeof members)[number]): Promise<Node> => {
    const prepared = createNode({
      host,
      nodeId: peer.id,
      weight: peer.weight,
      bindAddress: peer.address,
      peers: members.map((member) => member.peer),
      mechanism,
      dataDir: join(folder, peer.id),
      credentials: null,
      signingKey,
      heartbeatIntervalMs: 200,
      ...each?.(peer.id),
    });
    if (options.machine !== undefined) prepared.registerStateMachine(options.machine());
    return prepared.start();
  };
  const nodes = await Promise.all(members.map(start));
  const hasMetAll = (node: Node) => (): boolean => node.peers.every(({ connected }) => connected);
  await Promise.all(nodes.map((node) => node.until(hasMetAll(node), 20_000)));
  return {
    nodes,
    async startAgain(id) {
      const i = members.findIndex(({ peer }) => peer.id === id);
      return (nodes[i] = await start(members[i]!));
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
