import { codes, errorFrom, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import { planForProcess } from '@hypersync/base/memory-plan';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import type { PluginLimits } from '@hypersync/sandbox';
import { MemoryNetwork } from '@hypersync/network';
import { KeyValue } from '@hypersync/state';
import { memoryStorage } from '../datadir/node-storage.ts';
import { createKeyRing } from '../driver/key-ring.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import { firstRecord } from '../epoch/first-epoch.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { NodeDeps } from '../runner/deps.ts';
import { Node } from '../node/node.ts';
import { checkConfig } from '../plugins/config.ts';
import type { Host } from '../plugins/host.ts';
import { checkNodes } from '../plugins/node-limits.ts';
import { realmSource, type RealmSource } from '../plugins/realms.ts';
import { EventStream } from '../primitives/event-stream.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import { Cluster } from './cluster.ts';
import { requireFeatureSupport } from '../node/plugin-support.ts';

/** Options for {@link startCluster}. */
export interface ClusterOptions {
  readonly host: Host;
  /** The ID of an installed mechanism. */
  readonly mechanism: string;
  /** The number of nodes (named n1, n2, ...), or their names: 1 to 64 characters of `a-z 0-9 . _ -` each. */
  readonly nodes: number | readonly NodeId[];
  /** Mechanism settings, which override the defaults of the mechanism and tier. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** The cluster feature version. The default is the newest. */
  readonly featureVersion?: number;
  /** Settings of the built-in store. */
  readonly store?: Epoch['store'];
  /** Voting weights, as positive integers. The default is 1 for each node. */
  readonly weights?: Readonly<Record<NodeId, number>>;
  readonly limits?: Partial<PluginLimits>;
  /**
   * `per-node` gives each node its own worker thread, so a plugin fault stops only that node. `shared` runs all
   * sandboxes in one thread, which starts faster, but a node that loops or runs out of memory stops all of them.
   *
   * @default 'per-node'
   */
  readonly workers?: 'per-node' | 'shared';
  /** Number of events buffered for a slow subscriber. @default 10000 */
  readonly eventBuffer?: number;
  /** A cluster for `diagnosis` needs no license. @default 'work' */
  readonly purpose?: 'work' | 'diagnosis';
  /** @internal */
  readonly time?: Time;
  /** @internal */
  readonly random?: Random;
}

const CLUSTER_OPTIONS: OptionRules<ClusterOptions> = {
  host: 'object',
  mechanism: 'string',
  nodes: 'any',
  config: 'object?',
  featureVersion: 'number?',
  store: { quotaBytes: 'number?', historyRevisions: 'number?', requestBytes: 'number?', txnOperations: 'number?' },
  weights: 'object?',
  limits: { stepTimeoutMs: 'positive?', loadTimeoutMs: 'positive?', memoryMb: 'positive?', buffersMb: 'positive?' },
  workers: ['per-node', 'shared', undefined],
  eventBuffer: 'positive?',
  purpose: ['diagnosis', 'work', undefined],
  time: 'object?',
  random: 'object?',
};

/**
 * Starts a cluster of sandboxed nodes in this process, with in-memory transport and storage, real signatures and real
 * clocks.
 *
 * @throws HS-2012 to HS-2016 if the installation or the mechanism does not allow this cluster.
 * @throws HS-2007 to HS-2011 if the plugin fails to start.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  checkOptions('startCluster', options, CLUSTER_OPTIONS);
  return startClusterIn(realmSource(options.host.parts, options.limits ?? {}, options.workers ?? 'per-node'), options);
}

/** Like {@link startCluster}, with the sandboxes from a given source. */
export async function startClusterIn(
  realms: RealmSource,
  options: Omit<ClusterOptions, 'limits' | 'workers'>,
): Promise<Cluster> {
  const { host } = options;
  const plugin = host.plugin(options.mechanism);
  const members = membersOf(options);
  checkNodes(members.length, plugin.entry, host.limits, options.purpose);
  const shared = {
    events: new EventStream<NodeEvent>(options.eventBuffer ?? 10_000),
    notifier: new ChangeNotifier(),
    random: options.random ?? systemRandom,
  };
  const epoch = firstRecord(plugin, members, options);
  requireFeatureSupport(host, epoch);
  const plan = planForProcess();
  const network = new MemoryNetwork();
  const keys = createKeyRing(members.map((member) => member.id));
  const nodes = new Map<NodeId, { node: Node; machine: KeyValue }>();
  for (const { id } of members) {
    const machine = new KeyValue();
    const deps: NodeDeps = {
      self: id,
      bootstrap: { epoch, transferred: { kind: 'nothing' } },
      joins: false,
      plugin: (mechanism) => host.plugin(mechanism),
      admit: (next) => {
        requireFeatureSupport(host, next);
        checkNodes(next.members.length, host.plugin(next.mechanism).entry, host.limits, options.purpose);
      },
      openRealm: realms.open,
      storage: memoryStorage(),
      addressOf: () => '',
      network: async (handlers) => network.open(id, handlers),
      keys: () => keys,
      machine,
      plan,
      keepsRecentValues: true,
      time: options.time ?? systemTime,
      random: shared.random,
      autoRestart: false,
    };
    nodes.set(id, { node: new Node(deps, shared.events, shared.notifier), machine });
  }
  const all = [...nodes.values()].map(({ node }) => node);
  try {
    await eachOf(all, realms.concurrency, (node) => node.load());
    await checkConfig(plugin, all[0]!.member.realm, epoch.config, members.length);
    await Promise.all(all.map((node) => node.run()));
  } catch (error) {
    await Promise.all(all.map((node) => node.stop({ drainMs: 0 })));
    await realms.end(errorFrom(error));
    throw error;
  }
  return new Cluster({ nodes, ...shared });
}

function membersOf({ nodes, weights }: ClusterOptions): readonly ClusterMember[] {
  const names = typeof nodes === 'number' ? Array.from({ length: nodes }, (_, i) => `n${i + 1}`) : nodes;
  const members = names.map((id) => ({ id, address: '', weight: weights?.[id] ?? 1, publicKey: '' }));
  for (const { id, weight } of members) {
    if (!/^[a-z0-9._-]{1,64}$/.test(id))
      throw invalidNodes(`${JSON.stringify(id.slice(0, 80))} is not a valid node name`);
    if (!Number.isSafeInteger(weight) || weight < 1 || weight > 2 ** 32)
      throw invalidNodes(`node "${id}" has the invalid weight ${weight}`);
  }
  const stranger = Object.keys(weights ?? {}).find((id) => !names.includes(id));
  if (stranger !== undefined) throw invalidNodes(`weights names ${JSON.stringify(stranger)}, which is not a node`);
  if (new Set(names).size !== names.length) throw invalidNodes('a node name is used twice');
  return members.sort((a, b) => (a.id < b.id ? -1 : 1));
}

function invalidNodes(what: string): HyperSyncError {
  return new HyperSyncError(codes.invalidConfiguration, `The list of nodes is invalid: ${what}.`, {
    hint: 'Names must be unique and have 1 to 64 characters from [a-z0-9._-]. Weights are integers from 1 to 2^32.',
  });
}

/**
 * Runs `body` for every item, `concurrency` at a time. The first error is thrown after all running calls have settled.
 */
async function eachOf<T>(items: readonly T[], concurrency: number, body: (item: T) => Promise<void>): Promise<void> {
  const waiting = [...items];
  const results = await Promise.allSettled(
    Array.from({ length: Math.min(concurrency, items.length) }, async () => {
      for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) await body(item);
    }),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
