import type { NodeId } from '@hypersync/interface';

/**
 * A block or DAG vertex, reduced to what fork detection needs. The caller must have verified its signature and
 * contents.
 */
export interface Vertex {
  /** Uniquely identifies the contents. 1 to 128 characters. */
  readonly hash: string;
  /**
   * The hash of the previous block in a chain. In a DAG, the hash of the author's previous vertex, or '' for its first.
   */
  readonly parent: string;
  /** The height or round. It must be greater than the parent's. */
  readonly sequence: number;
  readonly author: NodeId;
  /** The weight of its supporters, such as its author and voters. A non-negative integer below 2^32. */
  readonly weight: number;
}

/** One side of a fork: the best chain that starts at one of the conflicting vertices. */
export interface ChainBranch {
  /** The hash of the conflicting vertex. */
  readonly root: string;
  readonly tip: string;
  /** The number of vertices from root to tip. */
  readonly length: number;
  /** The sum of their weights. */
  readonly weight: number;
  /** Whether the root is on the canonical chain, which is the one that the application follows. */
  readonly canonical: boolean;
}

/**
 * The state of a fork.
 *
 * - `active`: No winner has been chosen since the last change.
 * - `resolved`: The winner is known.
 * - `reconciled`: The winner is the canonical chain.
 * - `failed`: A branch conflicts with the finalized prefix and can never win. The fork is kept as evidence.
 */
export type ForkStatus = 'active' | 'resolved' | 'reconciled' | 'failed';

/** A fork with its branches and status. */
export interface ForkInfo {
  /** The sequence number of the last shared vertex, plus one. */
  readonly sequence: number;
  /** In a DAG, the author whose vertices conflict. Null in a chain, except for a failed fork. */
  readonly author: NodeId | null;
  readonly status: ForkStatus;
  /** The branches, best first. */
  readonly branches: readonly ChainBranch[];
  /** The hash of the winning tip, or null while the fork is active. */
  readonly winner: string | null;
}

/**
 * The steps to switch branches: undo the vertices in `rollback` (newest first), then apply those in `apply` (oldest
 * first).
 */
export interface Replay {
  readonly rollback: readonly string[];
  readonly apply: readonly string[];
}

/**
 * Orders branches best first: by length, then weight, then lowest tip hash. The order is total, so the result does not
 * depend on arrival order.
 */
export function compareBranches(a: ChainBranch, b: ChainBranch): number {
  if (a.length !== b.length) return b.length - a.length;
  if (a.weight !== b.weight) return b.weight - a.weight;
  return a.tip < b.tip ? -1 : a.tip > b.tip ? 1 : 0;
}
