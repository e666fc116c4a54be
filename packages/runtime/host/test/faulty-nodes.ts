import { systemRandom } from '@hypersync/base';
import { MemoryNetwork } from '@hypersync/network';
import { EventStream } from '../src/primitives/event-stream.ts';
import type { Host } from '../src/plugins/host.ts';
import { createKeyRing } from '../src/driver/key-ring.ts';
import { ChangeNotifier } from '../src/primitives/notifier.ts';
import type { NodeDeps } from '../src/lifecycle/deps.ts';
import { memoryStorage } from '../src/datadir/node-storage.ts';
import { Node } from '../src/node/node.ts';
import { DEFAULT_LIMITS, type Realm } from '../src/sandbox/plugin-worker.ts';
import { realmSource } from '../src/plugins/realms.ts';
import { KeyValue } from '../src/state/key-value.ts';
import { systemTime } from '../src/primitives/time.ts';

/** The warm-up before a migration only compiles code, and costs more than the few steps that these tests take. */
function withoutWarmUp({ call, release }: Realm): Realm {
  return {
    call: async (operation, ...request) => (operation === 'rehearse' ? new Uint8Array() : call(operation, ...request)),
    release,
  };
}

/**
 * Starts n1, n2 and n3 in this process, with automatic restarts. `inject` overrides a node's dependencies to inject
 * faults.
 */
export async function faultyNodes(
  host: Host,
  mechanism: string,
  inject: (id: string, parts: NodeDeps) => Partial<NodeDeps>,
): Promise<readonly [Node, Node, Node] & AsyncDisposable> {
  const ids = ['n1', 'n2', 'n3'];
  const members = ids.map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
  const [network, keys] = [new MemoryNetwork(), createKeyRing(ids)];
  const realms = realmSource(host.parts, DEFAULT_LIMITS, 'per-node');
  const nodes = ids.map((id) => {
    const parts: NodeDeps = {
      self: id,
      bootstrap: { epoch: { number: 1, mechanism, config: {}, members }, transferred: { kind: 'nothing' } },
      joins: false,
      plugin: (wanted) => host.plugin(wanted),
      admit: () => {},
      openRealm: async (plugin) => withoutWarmUp(await realms.open(plugin)),
      storage: memoryStorage(),
      addressOf: () => '',
      network: async (handlers) => network.open(id, handlers),
      keys: () => keys,
      machine: new KeyValue(),
      time: systemTime,
      random: systemRandom,
      autoRestart: true,
    };
    return new Node({ ...parts, ...inject(id, parts) }, new EventStream(1000), new ChangeNotifier());
  });
  await Promise.all(nodes.map((node) => node.load()));
  await Promise.all(nodes.map((node) => node.run()));
  const end = async (): Promise<void> => void (await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 }))));
  return Object.assign(nodes as unknown as readonly [Node, Node, Node], { [Symbol.asyncDispose]: end });
}
