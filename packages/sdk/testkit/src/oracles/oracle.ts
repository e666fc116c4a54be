import type { Decision, Guarantee, Install, Op, Position, VersionVector } from '@hypersync/interface';
import type { Prng } from '@hypersync/consensus-kit';
import type { Operation, Operations } from '../simulator/operations.ts';
import type { SimNode } from '../simulator/node.ts';
import type { ApproximateSpace } from './approximate-space.ts';

/** The oracle's view of a simulation. An oracle changes only its own state and the nodes' applied indexes. */
export interface ObservedWorld<G extends Guarantee = Guarantee> {
  readonly now: number;
  readonly nodes: readonly SimNode<G>[];
  readonly honest: readonly SimNode<G>[];
  /** The honest nodes that take part in recovery. Only these are required to hold all data. */
  readonly live: readonly SimNode<G>[];
  readonly operations: Operations<G>;
  readonly random: Prng;
  /** Set only for approximate agreement. */
  readonly space: ApproximateSpace | null;
  isHonest(id: string): boolean;
  /** Completes a read with the given result. */
  complete(operation: Operation<G>, values: readonly string[], position: Position<G>): void;
  /** Passes the application's snapshot to the node's mechanism. */
  compact(node: SimNode<G>, index: number, state: Uint8Array): void;
}

/** Checks a run against one guarantee. Every method may throw a `ViolationError`. */
export interface Oracle<G extends Guarantee = Guarantee> {
  /** Returns what to propose for a client operation, or null if it is sent as a `read` input. */
  propose(operation: Operation<G>): Op<G> | null;
  /** Returns the client's session token, if the guarantee has tokens and this client keeps one. */
  after?(operation: Operation<G>): VersionVector | undefined;
  deliver(node: SimNode<G>, decision: Decision<G>): void;
  install(node: SimNode<G>, install: Install): void;
  /** Called when a node resolves an operation as `committed`. */
  committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void;
  /**
   * Called when a node resolves a read with `values`. Returns true if the read is complete, or false if the oracle
   * completes it through `complete` once the node has applied the position.
   */
  values(operation: Operation<G>, node: SimNode<G>, position: Position<G>, values: readonly Uint8Array[]): boolean;
  /** Called when a node crashes. The oracle also decides here how much applied state the application kept. */
  crashed(node: SimNode<G>): void;
  /** Called after every step of an honest node, for guarantees that are visible in `status`. */
  stepped?(node: SimNode<G>): void;
  /** Returns null if all live nodes agree and hold everything acknowledged. Otherwise describes what is missing. */
  unsettled(): string | null;
  /** True if the final reads must cover every key, because convergence cannot be observed otherwise. */
  readonly readsAllKeys: boolean;
  /** Runs the checks that need the complete history. */
  finish(): void;
  readonly decisions: number;
}
