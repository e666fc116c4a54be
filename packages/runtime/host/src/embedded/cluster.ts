import { codes, errorFrom, HyperSyncError, isHyperSyncError, type Random } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Descriptor, NodeId, ReadLevel, Status } from '@hypersync/interface';
import { SessionPool } from '@hypersync/network';
import type { KeyValue, Proposal } from '@hypersync/state';
import type { NodeEvent } from '../epoch/node-event.ts';
import { requiredAuthorizers } from '../migration/compatibility.ts';
import type { MigrationPlan, MigrationTarget } from '../migration/coordinator.ts';
import type { Node } from '../node/node.ts';
import type { EventStream, Lagged } from '../primitives/event-stream.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { CALL_OPTIONS, type CallOptions, type Committed, type ReadAnswer } from '../requests/calls.ts';
import { defaultTimeoutOf } from '../requests/retry.ts';
import { MIGRATION_TARGET } from '../migration/plan.ts';

export interface ClusterCallOptions extends CallOptions {
  /** The node to call. The default is the leader if there is one, otherwise the running nodes in turn. */
  readonly node?: NodeId;
}

/** The status of one node of an in-process cluster. */
export interface NodeReport {
  readonly node: NodeId;
  /** The mechanism's status; null if the node is not running, in which case `error` says why. */
  readonly status: Status | null;
  readonly error: HyperSyncError | null;
  /** Under total order, the number of this epoch's decisions applied to the built-in state. */
  readonly applied: number;
  /** Number of incoming messages dropped because the queue was full. */
  readonly dropped: number;
}

/** The status of an in-process cluster and each of its nodes. */
export interface ClusterReport {
  readonly mechanism: string;
  readonly guarantee: Descriptor['guarantee'];
  /** The last known leader; null for leaderless mechanisms. */
  readonly leader: NodeId | null;
  readonly nodes: readonly NodeReport[];
}

export interface ClusterDeps {
  readonly nodes: ReadonlyMap<NodeId, { readonly node: Node; readonly machine: KeyValue }>;
  /** The event stream, notifier and source of randomness are shared by all nodes. */
  readonly events: EventStream<NodeEvent>;
  readonly notifier: ChangeNotifier;
  readonly random: Random;
}

const CLUSTER_CALL_OPTIONS: OptionRules<ClusterCallOptions> = { node: 'string?', ...CALL_OPTIONS };

/** A cluster whose nodes all run in this process, with in-memory transport and storage. Created by `startCluster`. */
export class Cluster {
  readonly #deps: ClusterDeps;
  readonly #sessions: SessionPool;
  #turn = 0;
  #stopped = false;

  /** @internal */
  constructor(deps: ClusterDeps) {
    this.#deps = deps;
    this.#sessions = new SessionPool(deps.random);
  }

  get nodes(): readonly NodeId[] {
    return [...this.#deps.nodes.keys()];
  }

  /** Whether every node is waiting for a timer. */
  get isIdle(): boolean {
    return this.#all.every((node) => node.member.driver.isIdle);
  }

  /** The descriptor of the current mechanism. */
  get descriptor(): Descriptor {
    return this.#all[0]!.descriptor;
  }

  /** Calls {@link Node.propose}. Unless a node is specified, fails over to another node if the first one stops. */
  async propose(proposal: Proposal, options: ClusterCallOptions = {}): Promise<Committed> {
    checkOptions('cluster.propose', options, CLUSTER_CALL_OPTIONS);
    const { node: _node, ...call } = options;
    return this.#sessions.use((id, sequence) =>
      this.#callWithFailover(options, (node, timeoutMs) =>
        node.propose(proposal, { ...call, timeoutMs, session: { id, sequence } }),
      ),
    );
  }

  /** Calls {@link Node.read}, choosing the node as `propose` does. */
  async read(key: string, options: ClusterCallOptions & { readonly level?: ReadLevel } = {}): Promise<ReadAnswer> {
    checkOptions('cluster.read', options, {
      level: 'string?',
      ...CLUSTER_CALL_OPTIONS,
    } satisfies OptionRules<typeof options>);
    const { node: _node, ...call } = options;
    return this.#callWithFailover(options, (node, timeoutMs) => node.read(key, { ...call, timeoutMs }));
  }

  /** Returns the status of every node. A node that cannot answer is reported with its error. */
  async status(): Promise<ClusterReport> {
    const nodes = this.#all.map(async (node): Promise<NodeReport> => {
      const facts = { node: node.id, applied: node.member.state.applied, dropped: node.member.driver.dropped };
      try {
        return { ...facts, status: await node.status(), error: null };
      } catch (error) {
        return { ...facts, status: null, error: errorFrom(error) };
      }
    });
    const { id, guarantee } = this.descriptor;
    return { mechanism: id, guarantee, leader: this.#leader, nodes: await Promise.all(nodes) };
  }

  /** Returns why a node is not running, or null if it is. */
  fault(node: NodeId): HyperSyncError | null {
    return this.#node(node).fault;
  }

  /**
   * Subscribes to future events until the cluster stops. A subscriber that falls far behind gets a `lagged` event with
   * the number it missed.
   */
  events(): AsyncIterableIterator<NodeEvent | Lagged> {
    return this.#deps.events.subscribe();
  }

  /**
   * Returns a node's built-in state under total order: the number of applied decisions, the most recent values, and key
   * lookup.
   * @internal
   */
  state(node: NodeId): { readonly applied: number } & Pick<KeyValue, 'recent' | 'read'> {
    const { applied } = this.#node(node).member.state;
    const { machine } = this.#deps.nodes.get(node)!;
    return { applied, recent: machine.recent, read: (key) => this.#node(node).member.state.machine.read(key) };
  }

  /** @internal Returns the number of log entries that a node has applied in its epoch. */
  logIndexOf(node: NodeId): number {
    return this.#node(node).member.state.logIndex;
  }

  /**
   * Calls {@link Migration.start} on as many nodes as must authorize it, then waits up to 5 s for all running nodes to
   * enter the next epoch.
   */
  async migrate(target: MigrationTarget, options: { readonly allowWeaker?: boolean } = {}): Promise<MigrationPlan> {
    checkOptions('cluster.migrate', target, MIGRATION_TARGET);
    checkOptions('cluster.migrate', options, { allowWeaker: 'boolean?' } satisfies OptionRules<typeof options>);
    const first = this.#choose(undefined);
    const others = this.#all.filter((node) => node !== first && node.fault === null);
    const asked = [first, ...others].slice(0, requiredAuthorizers(first.descriptor, first.epoch));
    // A scheduled epoch may have begun on only some of them.
    const fromEpoch = first.epoch.governance === undefined ? undefined : first.epoch.number;
    const [plan] = await Promise.all(asked.map((node) => node.migration.start(target, { ...options, fromEpoch })));
    await this.until(
      () => this.#all.every(({ fault, epoch }) => fault !== null || epoch.number >= plan!.to.number),
      5000,
    );
    return plan!;
  }

  /** Calls {@link Node.restart}. */
  restart(node: NodeId): Promise<void> {
    return this.#node(node).restart();
  }

  /** Waits for `condition`, checking it after every step of any node. Resolves to false on timeout. */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return this.#deps.notifier.until(condition, timeoutMs);
  }

  /** Waits for pending requests for at most `drainMs` (default 1,000), then stops all nodes and their workers. */
  async stop(options: { readonly drainMs?: number } = {}): Promise<void> {
    checkOptions('cluster.stop', options, { drainMs: 'nonnegative?' } satisfies OptionRules<typeof options>);
    if (this.#stopped) return;
    this.#stopped = true;
    const busy = (): boolean => this.#all.some(({ member }) => member.driver.pendingRequests > 0);
    await this.until(() => !busy(), options.drainMs ?? 1000);
    await Promise.all(this.#all.map((node) => node.stop({ drainMs: 0 })));
  }

  get #all(): readonly Node[] {
    return [...this.#deps.nodes.values()].map(({ node }) => node);
  }

  /** A running node that considers itself the leader, or else the leader known to the first node. */
  get #leader(): NodeId | null {
    return this.#all.find((node) => node.leader === node.id && node.fault === null)?.id ?? this.#all[0]!.leader;
  }

  async #callWithFailover<T>(
    options: ClusterCallOptions,
    call: (node: Node, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    const { timeoutMs = defaultTimeoutOf(this.#all.find(({ isMember }) => isMember)?.descriptor ?? null) } = options;
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const node = this.#choose(options.node);
      try {
        return await call(node, Math.max(1, deadline - performance.now()));
      } catch (error) {
        // Retry on another node if this one has stopped. The session ID prevents a second effect.
        const canFailOver =
          isHyperSyncError(error) && error.code === codes.nodeNotRunning && options.node === undefined;
        if (!canFailOver || performance.now() >= deadline) throw error;
      }
    }
  }

  #choose(wanted: NodeId | undefined): Node {
    if (this.#stopped) throw new HyperSyncError(codes.clusterStopped, 'The cluster has been stopped.');
    if (wanted !== undefined) return this.#node(wanted);
    const running = this.#all.filter(({ fault }) => fault === null);
    const leader = running.find(({ id }) => id === this.#leader);
    const node = leader ?? running[this.#turn++ % Math.max(1, running.length)];
    if (node === undefined) throw new HyperSyncError(codes.nodeNotRunning, 'No node of the cluster is running.');
    return node;
  }

  #node(id: NodeId): Node {
    const node = this.#deps.nodes.get(id)?.node;
    if (node !== undefined) return node;
    throw new HyperSyncError(codes.nodeNotRunning, `The cluster has no node "${id}".`, {
      hint: `Its nodes are: ${this.nodes.join(', ')}.`,
    });
  }
}
