import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '../state-writer.ts';

/**
 * The protocol of a single agreement: a deterministic state machine that consumes each member's statements in order.
 *
 * It emits each of its own statements once, and counts it when it comes back through `hear` after it is durable. Links
 * are reliable and FIFO and never duplicate, but a Byzantine member may send different statements to different members.
 */
export interface AgreementProtocol {
  /** True once this member has provided its input, or has decided without one. */
  readonly joined: boolean;
  /** True once some member's input is certain to be included. Members without a new reading then join too. */
  readonly begun: boolean;
  /** The decided coordinates as big-endian doubles, or null until this member's decision is durable. */
  readonly output: Uint8Array | null;
  /** The members whose inputs have arrived. */
  readonly present?: readonly number[];
  /** The members whose inputs the decision rests on. It is null unless this instance has emitted the decision. */
  readonly contributors?: readonly number[] | null;
  /** When `time` should next be called, or null if no timer is pending. */
  readonly deadline: Micros | null;
  /** Provides this member's input, as encoded by `SeriesSetup.admit`. Called at most once. */
  join(now: Micros, reading: Uint8Array): void;
  /** Decides from the other members' statements, if they suffice. Called in each step while there is no input. */
  observe?(): void;
  /**
   * Reports a statement that this member made before a restart, which it must neither repeat nor contradict. Called
   * before any other method. Returns false if the bytes are not a valid statement.
   */
  recall(statement: Uint8Array): boolean;
  /** Processes a member's next statement. Returns false if no correct member could have made it. */
  hear(now: Micros, from: number, statement: Uint8Array): boolean;
  time(now: Micros): void;
  /** Returns this member's new statements since the last call, in order. */
  takeStatements(): Uint8Array[];
  /** Returns the members that contradicted themselves since the last call. */
  takeContradicting(): number[];
  /** Returns diagnostic values for `status().detail`. */
  detail(): Readonly<Record<string, number | string | boolean>>;
  clone(): AgreementProtocol;
  writeTo(state: StateWriter): void;
}

/** Limits on one member's statements in one agreement. */
export interface StatementLimits {
  readonly statements: number;
  /** Maximum size of one statement, in bytes. */
  readonly bytes: number;
}
