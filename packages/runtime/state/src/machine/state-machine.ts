import type { KeyedValues, NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import { complete, type Work } from './work.ts';

/** The rules under which a method of a state machine is called. */
export interface RulesContext {
  /** The version of the application's rules that the cluster uses, which is one of `ruleVersions`. */
  readonly version: number;
}

/** What a state machine is told about a command. */
export interface CommandContext extends LogPosition, RulesContext {
  /** The key of a keyed write, whose value is the command; otherwise null. */
  readonly key: string | null;
}

/**
 * An application's replicated state machine, driven by a total-order mechanism. It must be deterministic: the same
 * commands in the same order must give the same state and results on every node. It must therefore use no clock,
 * randomness or other input. After an exception in `apply`, the node restores a snapshot before it uses the object
 * again. The node copies the bytes that the methods return.
 */
export interface StateMachine {
  /**
   * The name that the cluster records, so that it refuses the state machine of another application. The default is the
   * name of the object's base class.
   */
  readonly applicationName?: string;
  /**
   * The versions of the rules that this code can apply. The cluster switches to the newest that all members have.
   *
   * @default [1]
   */
  readonly ruleVersions?: readonly number[];
  /** Applies a command and returns the result for the proposer, or null. The state machine may retain `command`. */
  apply(command: Uint8Array, context: CommandContext): Uint8Array | null;
  /** Declares that `apply` never modifies or retains `command`. The host then skips copying it. */
  readonly borrows?: true;
  /**
   * Whether the command would grow the snapshot beyond about `bytes`. If so, it is rejected with HS-2060 instead of
   * being proposed. Without this method there is no quota.
   */
  outgrows?(command: Uint8Array, bytes: number): boolean;
  /** Answers a query without changing the state. Returns an empty list if there is no result. */
  read(query: string, context: RulesContext): readonly Uint8Array[];
  /** Serializes the state. Equal states must give equal bytes in all code that has the given version. */
  snapshot(context: RulesContext): Uint8Array;
  /** Replaces the whole state with a snapshot that was taken under the given version. It throws on malformed input. */
  restore(snapshot: Uint8Array, context: RulesContext): void;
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
  /**
   * Opts in to streamed snapshots, together with `restoreChunks`. They replace `snapshot` and `restore`. The chunks
   * must describe the state at the time of this call, although later commands are applied while they are read. Equal
   * states must give equal chunks, of 1 byte to 4 MiB each. A chunk that has not changed is neither written nor sent
   * again.
   */
  snapshotChunks?(context: RulesContext): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** Replaces the state with verified chunks. No other method is called until it has finished. */
  restoreChunks?(chunks: AsyncIterable<Uint8Array>, context: RulesContext): Promise<void>;
}

/** A state machine as the node calls it: a built-in one, or the `Application` that guards a `StateMachine`. */
export interface Machine extends Pick<StateMachine, 'outgrows' | 'entries' | 'load'> {
  /** Applies a decided value, which it must neither modify nor retain. */
  apply(value: Uint8Array, position: LogPosition): Uint8Array | null;
  read(query: string): readonly Uint8Array[];
  snapshot(): Uint8Array;
  restore(snapshot: Uint8Array): void;
}

/** Whether a state machine implements both methods for streamed snapshots. */
export function isStreaming(machine: StateMachine): boolean {
  return machine.snapshotChunks !== undefined && machine.restoreChunks !== undefined;
}

/** Whether `BuiltInMachine.begin` has returned a result, as opposed to work that must still run. */
export function isResult(begun: ReturnType<BuiltInMachine['begin']>): begun is Uint8Array | null {
  return begun === null || begun instanceof Uint8Array;
}

/** The built-in store, as far as the replicated state knows it. It is told each command's proposer. */
export abstract class BuiltInMachine implements Machine {
  /** Whether a checkpoint must follow the current log entry, whatever the number of decisions since the last one. */
  abstract readonly isCheckpointDue: boolean;

  /** Returns the result of a command, or the work that applies it. No other command may begin until that has ended. */
  abstract begin(command: Uint8Array, proposer: NodeId): Uint8Array | null | Work<Uint8Array | null>;
  /** Does the long part of a checkpoint, which must follow before the next command. */
  abstract prepareCheckpoint(): Work;
  /** Whether the command with this result was carried out. */
  abstract tookEffect(result: Uint8Array | null): boolean;
  /** Returns the command that has just been applied as its client encodes it: in one piece, and without an actor. */
  abstract requestIn(command: Uint8Array): Uint8Array;
  abstract read(key: string): readonly Uint8Array[];

  /** Applies a command at once. */
  decide(command: Uint8Array, proposer: NodeId): Uint8Array | null {
    const begun = this.begin(command, proposer);
    return isResult(begun) ? begun : complete(begun);
  }

  apply(command: Uint8Array): Uint8Array | null {
    return this.decide(command, '');
  }

  snapshot(): never {
    throw new TypeError('the built-in store is saved in checkpoints');
  }

  restore(): never {
    throw new TypeError('the built-in store is loaded from checkpoints');
  }
}
