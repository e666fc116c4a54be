import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { MemoryNetwork } from '@hypersync/network';
import { memoryStorage } from '../datadir/node-storage.ts';
import { createKeyRing } from '../driver/key-ring.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { NodeParts } from '../lifecycle/deps.ts';
import { Node } from '../node/node.ts';
import { checkConfig, plainConfig } from '../plugins/config.ts';
import type { Host } from '../plugins/host.ts';
import { checkNodes } from '../plugins/node-limits.ts';
import { realmSource } from '../plugins/realms.ts';
import { EventStream } from '../primitives/event-stream.ts';
import { News } from '../primitives/notifier.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import { DEFAULT_LIMITS, type PluginLimits } from '../sandbox/plugin-worker.ts';
import { KeyValue } from '../state/key-value.ts';
import { Cluster } from './cluster.ts';

export interface ClusterOptions {
  readonly host: Host;
  /** Id of an installed mechanism. */
  readonly mechanism: string;
  /** How many (they are called n1, n2, ...), or their names: 1 to 64 of `a-z 0-9 . _ -`. */
  readonly nodes: number | readonly NodeId[];
  /** Over the defaults of the mechanism and tier. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Positive integers; default 1 each. */
  readonly weights?: Readonly<Record<NodeId, number>>;
  readonly limits?: Partial<PluginLimits>;
  /**
   * `per-node` (default): a fault of one node's plugin ends that node only. `shared`: all realms in one worker, which starts
   * sooner; a node that loops or runs out of memory ends all.
   */
  readonly workers?: 'per-node' | 'shared';
  /** Events kept for a reader that is behind; default 10,000. */
  readonly eventBuffer?: number;
  /** `diagnosis` needs no license. */
  readonly purpose?: 'work' | 'diagnosis';
  readonly time?: Time;
  readonly random?: Random;
}

/**
 * Starts a cluster of confined nodes in this process: in-memory transport and storage, real signatures, real clocks. Throws
 * HS-2012 to HS-2016 before anything runs, HS-2007 to HS-2011 when the plugin does not come up.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const { host } = options;
  const plugin = host.plugin(options.mechanism);
  const members = membersOf(options);
  checkNodes(members.length, plugin.entry, host.limits, options.purpose);
  const realms = realmSource(host.parts, { ...DEFAULT_LIMITS, ...options.limits }, options.workers ?? 'per-node');
  const shared = {
    events: new EventStream<NodeEvent>(options.eventBuffer ?? 10_000),
    news: new News(),
    random: options.random ?? systemRandom,
  };
  const config = plainConfig({ ...plugin.entry.config, ...options.config });
  const epoch: Epoch = { number: 1, mechanism: options.mechanism, config, members };
  const network = new MemoryNetwork();
  const keys = createKeyRing(members.map((member) => member.id));
  const nodes = new Map<NodeId, { node: Node; machine: KeyValue }>();
  for (const { id } of members) {
    const machine = new KeyValue();
    const parts: NodeParts = {
      self: id,
      founding: { epoch, carried: { kind: 'nothing' } },
      joins: false,
      plugin: (mechanism) => host.plugin(mechanism),
      admit: ({ mechanism, members: wanted }) =>
        checkNodes(wanted.length, host.plugin(mechanism).entry, host.limits, options.purpose),
      openRealm: realms.open,
      storage: memoryStorage(),
      addressOf: () => '',
      network: async (handlers) => network.open(id, handlers),
      keys: () => keys,
      machine,
      time: options.time ?? systemTime,
      random: shared.random,
      heals: false,
    };
    nodes.set(id, { node: new Node(parts, shared.events, shared.news), machine });
  }
  const all = [...nodes.values()].map(({ node }) => node);
  try {
    await eachOf(all, realms.atOnce, (node) => node.load());
    await checkConfig(plugin, all[0]!.member.realm, config, members.length);
    await Promise.all(all.map((node) => node.run()));
  } catch (error) {
    await Promise.all(all.map((node) => node.stop({ drainMs: 0 })));
    await realms.end(error as HyperSyncError);
    throw error;
  }
  return new Cluster({ nodes, ...shared });
}

function membersOf({ nodes, weights }: ClusterOptions): readonly ClusterMember[] {
  const names = typeof nodes === 'number' ? Array.from({ length: nodes }, (_, i) => `n${i + 1}`) : nodes;
  const members = names.map((id) => ({ id, address: '', weight: weights?.[id] ?? 1, publicKey: '' }));
  for (const { id, weight } of members) {
    if (!/^[a-z0-9._-]{1,64}$/.test(id)) throw wrongMember(`the name ${JSON.stringify(id.slice(0, 80))}`);
    if (!Number.isSafeInteger(weight) || weight < 1 || weight > 2 ** 32)
      throw wrongMember(`the weight ${weight} of ${id}`);
  }
  if (new Set(names).size !== names.length) throw wrongMember('a name twice');
  return members.sort((a, b) => (a.id < b.id ? -1 : 1));
}

function wrongMember(what: string): HyperSyncError {
  return new HyperSyncError(codes.invalidConfiguration, `The cluster was given ${what}.`, {
    hint: 'Names are 1 to 64 characters of a-z 0-9 . _ - and differ; weights are integers from 1 to 2^32.',
  });
}

/** Runs `body` for every item, `atOnce` at a time; the first failure is thrown once all that run have ended. */
async function eachOf<T>(items: readonly T[], atOnce: number, body: (item: T) => Promise<void>): Promise<void> {
  const waiting = [...items];
  const results = await Promise.allSettled(
    Array.from({ length: Math.min(atOnce, items.length) }, async () => {
      for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) await body(item);
    }),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
