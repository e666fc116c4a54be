import type { KeyedValues } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/network';

/**
 * An application's replicated state machine, driven by a total-order mechanism. It must be deterministic: the same
 * commands in the same order must give the same state and results on every node. It must therefore use no clock,
 * randomness or other input. If it throws, the node stops before it can diverge.
 */
export interface StateMachine {
  /** Applies a command and returns the result for the proposer, or null. The state machine may retain `command`. */
  apply(command: Uint8Array, place: LogPosition): Uint8Array | null;
  /** Declares that `apply` never modifies or retains `command`, even in its result. The host then skips copying it. */
  readonly borrows?: true;
  /**
   * Whether the command would grow the snapshot beyond about `bytes`. If so, it is rejected with HS-2060 instead of
   * being proposed. Without this method there is no quota.
   */
  outgrows?(command: Uint8Array, bytes: number): boolean;
  /** Answers a query, which is a key for the built-in state. Returns an empty list if there is no result. */
  read(query: string): readonly Uint8Array[];
  /** Serializes the state. Equal states must give equal bytes. */
  snapshot(): Uint8Array;
  /**
   * Replaces the state with a snapshot. On malformed input it must throw a RangeError and leave the state unchanged.
   */
  restore(snapshot: Uint8Array): void;
  /**
   * Exports the state as key-value entries. Without this method, a migration to a mechanism without total order is
   * refused.
   */
  entries?(): readonly KeyedValues[];
  /**
   * Replaces the state with key-value entries. Without this method, a migration from a mechanism without total order is
   * refused.
   */
  load?(entries: readonly KeyedValues[]): void;
}
