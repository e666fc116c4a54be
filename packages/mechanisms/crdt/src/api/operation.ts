import type { Json } from '@hypersync/interface';
import type { Edit, Refusal } from '../edit.ts';
import type { Applied } from '../replica.ts';
import type { ReplicaState } from '../replica-state.ts';
import type { Author } from '../types/plan.ts';
import type { Context } from './context.ts';

export type JsonObject = Readonly<Record<string, Json>>;

/** The object that an operation is for, and what the client has seen of it. */
export interface Subject {
  readonly state: ReplicaState;
  readonly author: Author;
  readonly key: string;
  readonly path: readonly string[];
  readonly context: Context | null;
}

/** An operation that changes an object. A retry skips `plan`. */
export interface Operation {
  plan(): Edit | Refusal;
  /** Returns what the client has seen once the edit is applied. */
  contextAfter(applied: Applied): Context;
  /** Returns the fields of the output other than the context. */
  output?(): JsonObject;
}
