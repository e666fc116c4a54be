import { systemRandom } from '@hypersync/base';
import { planForProcess } from '@hypersync/base/memory-plan';
import { MemoryNetwork } from '@hypersync/network';
import { KeyValue } from '@hypersync/state';
import { EventStream } from '../src/primitives/event-stream.ts';
import type { Host } from '../src/plugins/host.ts';
import { realmSource } from '../src/plugins/realms.ts';
import { createKeyRing } from '../src/driver/key-ring.ts';
import { ChangeNotifier } from '../src/primitives/notifier.ts';
import type { NodeDeps } from '../src/runner/deps.ts';
import { memoryStorage } from '../src/datadir/node-storage.ts';
import { Node } from '../src/node/node.ts';
import { systemTime } from '../src/primitives/time.ts';
import { FEATURE_VERSION } from '../src/epoch/epoch.ts';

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
  const nodes = ids.map((id) => {
    const parts: NodeDeps = {
      self: id,
      bootstrap: {
        epoch: { number: 1, mechanism, config: {}, members, featureVersion: FEATURE_VERSION },
        transferred: { kind: 'nothing' },
      },
      joins: false,
      plugin: (wanted) => host.plugin(wanted),
      admit: () => {},
      plan: planForProcess(),
      openRealm: realmSource(host.parts, {}, 'per-node').open,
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
  const end = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));
  };
  return Object.assign(nodes as unknown as readonly [Node, Node, Node], { [Symbol.asyncDispose]: end });
}
