import type { AbiWriter } from '@hypersync/interface';
import type { OperationResult, Session } from './session.ts';

/** The number of later operations within which a retry is recognized. */
export const WINDOW_OPERATIONS = 65_536;

// Each of these stands in for a result, and is recognized by its identity.
/** The operation was decided, and its result has been dropped. */
export const RESULT_DROPPED = new Uint8Array();
/** The operation's session has moved past it. It is not applied now, and whether it was earlier is not known. */
export const SUPERSEDED = new Uint8Array();
/** The operation is not applied, because its client has used the sequence number for a different request. */
export const SEQUENCE_REUSED = new Uint8Array();

/** The part of a deduplication table that depends on the feature version: what it keeps, and its encoding. */
export interface Retention {
  /** Returns the session that an operation belongs to, if the table has it. */
  sessionOf(id: number, sequence: number): Session | undefined;
  /** Returns what stands in for the result of an operation that its session does not hold; undefined if it is new. */
  judge(session: Session, sequence: number): OperationResult | undefined;
  /** Adds a new operation, and drops what no longer fits. */
  record(id: number, sequence: number, answer: OperationResult, now: number): void;
  /** Whether this member has seen the table lose an operation before the end of the window. */
  wasEvictedEarly(id: number, sequence: number): boolean;
  write(writer: AbiWriter): void;
}
