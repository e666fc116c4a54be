import { codes, HyperSyncError, isHyperSyncError, type Random } from '@hypersync/base';
import type { Descriptor, NodeId, ReadLevel, Status } from '@hypersync/interface';
import { SessionPool } from '@hypersync/network';
import type { NodeEvent } from '../epoch/node-event.ts';
import { askersOf } from '../migration/compatibility.ts';
import type { MigrationPlan, MigrationTarget } from '../migration/coordinator.ts';
import type { Node } from '../node/node.ts';
import type { EventStream, Lagged } from '../primitives/event-stream.ts';
import type { News } from '../primitives/notifier.ts';
import type { CallOptions, Committed, ReadAnswer } from '../requests/calls.ts';
import { DEFAULT_TIMEOUT_MS } from '../requests/retry.ts';
import type { KeyValue } from '../state/key-value.ts';
import type { Proposal } from '../state/operations.ts';

export interface ClusterCallOptions extends CallOptions {
  /** The node to ask; default: the leader where there is one, else any in turn. */
  readonly node?: NodeId;
}

export interface NodeReport {
  readonly node: NodeId;
  /** Null when the node does not run; `error` then says why. */
  readonly status: Status | null;
  readonly error: HyperSyncError | null;
  /** Total order: decisions applied by the built-in state. */
  readonly applied: number;
  /** Messages dropped because too many waited. */
  readonly dropped: number;
}

export interface ClusterReport {
  readonly mechanism: string;
  readonly guarantee: Descriptor['guarantee'];
  /** As the nodes see it last; null for mechanisms without one. */
  readonly leader: NodeId | null;
  readonly nodes: readonly NodeReport[];
}

/** @internal */
export interface ClusterParts {
  readonly nodes: ReadonlyMap<NodeId, { readonly node: Node; readonly machine: KeyValue }>;
  /** What all nodes share. */
  readonly events: EventStream<NodeEvent>;
  readonly news: News;
  readonly random: Random;
}

/** Several nodes in this process, without a network or a disk. Made by `startCluster`. */
export class Cluster {
  readonly #parts: ClusterParts;
  readonly #sessions: SessionPool;
  #turn = 0;
  #stopped = false;

  /** @internal */
  constructor(parts: ClusterParts) {
    this.#parts = parts;
    this.#sessions = new SessionPool(parts.random);
  }

  get nodes(): readonly NodeId[] {
    return [...this.#parts.nodes.keys()];
  }

  /** Of the present mechanism. */
  get descriptor(): Descriptor {
    return this.#all[0]!.descriptor;
  }

  /** As `Node.propose`, at the best node; another one goes on with it if that fails. */
  propose(proposal: Proposal, options: ClusterCallOptions = {}): Promise<Committed> {
    return this.#sessions.use((id, sequence) =>
      this.#ask(options, (node, timeoutMs) => node.propose(proposal, { timeoutMs, session: { id, sequence } })),
    );
  }

  /** As `Node.read`. */
  read(key: string, options: ClusterCallOptions & { readonly level?: ReadLevel } = {}): Promise<ReadAnswer> {
    return this.#ask(options, (node, timeoutMs) => node.read(key, { ...options, timeoutMs }));
  }

  /** Asks every node; a node that does not answer is reported with its error. */
  async status(): Promise<ClusterReport> {
    const nodes = this.#all.map(async (node): Promise<NodeReport> => {
      const facts = { node: node.id, applied: node.member.state.applied, dropped: node.member.driver.dropped };
      try {
        return { ...facts, status: await node.status(), error: null };
      } catch (error) {
        return { ...facts, status: null, error: error as HyperSyncError };
      }
    });
    const { id, guarantee } = this.descriptor;
    return { mechanism: id, guarantee, leader: this.#leader, nodes: await Promise.all(nodes) };
  }

  /** Why a node does not run; null while it does. */
  fault(node: NodeId): HyperSyncError | null {
    return this.#node(node).fault;
  }

  /** From now on; ends when the cluster stops. A reader that falls far behind is told how many events it lost. */
  events(): AsyncIterableIterator<NodeEvent | Lagged> {
    return this.#parts.events.subscribe();
  }

  /** The built-in state of a node (total order): how many decisions it has applied, the latest in order, and its keys. */
  state(node: NodeId): { readonly applied: number } & Pick<KeyValue, 'recent' | 'read'> {
    const { applied } = this.#node(node).member.state;
    const { machine } = this.#parts.nodes.get(node)!;
    return { applied, recent: machine.recent, read: (key) => machine.read(key) };
  }

  /** As `Migration.start` of as many nodes as it takes; then waits until every running node is in the next epoch. */
  async migrate(target: MigrationTarget, options: { readonly allowWeaker?: boolean } = {}): Promise<MigrationPlan> {
    const first = this.#choose(undefined);
    const others = this.#all.filter((node) => node !== first && node.fault === null);
    const asked = [first, ...others].slice(0, askersOf(first.descriptor, first.epoch.members, first.epoch.config));
    const [plan] = await Promise.all(asked.map((node) => node.migration.start(target, options)));
    await this.until(
      () => this.#all.every(({ fault, epoch }) => fault !== null || epoch.number >= plan!.to.number),
      5000,
    );
    return plan!;
  }

  /** As `Node.restart`. */
  restart(node: NodeId): Promise<void> {
    return this.#node(node).restart();
  }

  /** True as soon as `condition` holds, looked at after every step of any node; false when the time is over. */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return this.#parts.news.until(condition, timeoutMs);
  }

  /** Waits for open calls (at most `drainMs`, default 1,000), then ends every node and its worker. */
  async stop(options: { readonly drainMs?: number } = {}): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    const busy = (): boolean => this.#all.some(({ member }) => member.driver.openTickets > 0);
    await this.until(() => !busy(), options.drainMs ?? 1000);
    await Promise.all(this.#all.map((node) => node.stop({ drainMs: 0 })));
  }

  get #all(): readonly Node[] {
    return [...this.#parts.nodes.values()].map(({ node }) => node);
  }

  /** Whom the most advanced nodes follow. */
  get #leader(): NodeId | null {
    return this.#all.find((node) => node.leader === node.id && node.fault === null)?.id ?? this.#all[0]!.leader;
  }

  async #ask<T>(options: ClusterCallOptions, call: (node: Node, timeoutMs: number) => Promise<T>): Promise<T> {
    const deadline = performance.now() + (options.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    for (;;) {
      const node = this.#choose(options.node);
      try {
        return await call(node, Math.max(1, deadline - performance.now()));
      } catch (error) {
        // A node that fails leaves the call to another one; the session keeps it to one effect.
        const gone = isHyperSyncError(error) && error.code === codes.nodeNotRunning && options.node === undefined;
        if (!gone || performance.now() >= deadline) throw error;
      }
    }
  }

  #choose(wanted: NodeId | undefined): Node {
    if (this.#stopped) throw new HyperSyncError(codes.clusterStopped, 'The cluster was stopped.');
    if (wanted !== undefined) return this.#node(wanted);
    const running = this.#all.filter(({ fault }) => fault === null);
    const leader = running.find(({ id }) => id === this.#leader);
    const node = leader ?? running[this.#turn++ % Math.max(1, running.length)];
    if (node === undefined) throw new HyperSyncError(codes.nodeNotRunning, 'No node of the cluster is running.');
    return node;
  }

  #node(id: NodeId): Node {
    const node = this.#parts.nodes.get(id)?.node;
    if (node !== undefined) return node;
    throw new HyperSyncError(codes.nodeNotRunning, `There is no node ${id}.`, {
      hint: `The nodes are ${this.nodes.join(', ')}.`,
    });
  }
}
