import type { Effects, Guarantee, Input, NodeId, Position, StopSign } from '@hypersync/interface';

/**
 * Generates client requests and checks one guarantee along one path. It is part of the explored state and is cloned
 * with it.
 */
export interface PathOracle<G extends Guarantee = Guarantee> {
  /** Creates a new proposal from the client of the node at `index`. */
  propose(index: number): Input<G>;
  read(index: number): Input<G>;
  stop(): Input<G>;
  /**
   * Checks the effects of a step against the history of the path.
   * @param applied The last index that the node's application had applied before the step.
   * @returns The last applied index after the step.
   */
  check(node: NodeId, applied: number, effects: Effects<G>): number;
  /** Compares the positions of all nodes after each transition, for guarantees that are visible there. */
  compare?(positions: ReadonlyMap<NodeId, Position<G>>): void;
  /** Called when a node crashes, after which it may deliver earlier decisions again. */
  crashed?(node: NodeId): void;
  clone(): PathOracle<G>;
  /** Returns serializable data that is equal for equal oracle states. */
  key(): unknown;
}

/** The stop sign with which the explorer's clients end the epoch. */
export const SIGN: StopSign = { nextEpoch: 2, metadata: new Uint8Array(0) };

/** Returns a map's entries sorted by key. */
export function sorted<K extends string | number, V>(entries: ReadonlyMap<K, V>): [K, V][] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
