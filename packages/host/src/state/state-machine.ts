import type { KeyedValues } from '@hypersync/interface';
import type { Place } from '@hypersync/network';

/**
 * What a total-order mechanism drives: the same commands in the same order must give the same state and the same answers on
 * every node. So no clock, no chance, no input but the command. A throw stops the node before it can differ from the others.
 */
export interface StateMachine {
  /** The answer is what the proposer is told; null for none. `command` is the machine's to keep. */
  apply(command: Uint8Array, place: Place): Uint8Array | null;
  /** It keeps nothing of a command, not in an answer either, and changes none: so it needs no copy. */
  readonly borrows?: true;
  /** Whether the command would make a snapshot grow, to more than about `bytes`: then it is not proposed (HS-2060). Absent: never. */
  outgrows?(command: Uint8Array, bytes: number): boolean;
  /** What `query` (a key, for the built-in state) asks for; empty where there is nothing. */
  read(query: string): readonly Uint8Array[];
  /** Equal states, equal bytes. */
  snapshot(): Uint8Array;
  /** Replaces the state. Throws RangeError on foreign bytes, and then keeps what it had. */
  restore(snapshot: Uint8Array): void;
  /** State as values by key, for a move to a mechanism that holds its own. Absent: such a move is refused. */
  entries?(): readonly KeyedValues[];
  /** The other way: replaces the state by what such a mechanism held. */
  load?(entries: readonly KeyedValues[]): void;
}
