import { joinVectors, meetVectors, type Vector } from '@hypersync/consensus-kit';
import { decodeDelta, encodeDelta } from './delta.ts';
import { DeltaLog } from './replication/delta-log.ts';
import { checkMutation, type Mutation } from './mutation.ts';
import { deltaOf, hasTypeConflict, valuesOf } from './objects.ts';
import { ReplicaState } from './replica-state.ts';
import type { CrdtValue } from './value.ts';

/** Size of the delta log in dots. The log lets `missing` return a small delta. */
const LOG_DOTS = 65_536;

/**
 * A standalone replica of a set of CRDTs, for programs that provide their own transport and storage.
 *
 * Each replica needs its own member index. Two documents that write under the same index issue the same dots and
 * diverge permanently.
 */
export class CrdtDocument {
  readonly #self: number;
  readonly #members: number;
  #state: ReplicaState;
  #log: DeltaLog;

  /**
   * @param self This replica's index, from 0 to `members - 1`.
   * @param members The number of replicas.
   */
  constructor(self: number, members: number) {
    if (!Number.isInteger(self) || !Number.isInteger(members) || self < 0 || self >= members)
      throw new RangeError(
        'CrdtDocument takes the index of this replica, which counts from 0, and the number of replicas.',
      );
    this.#self = self;
    this.#members = members;
    this.#state = new ReplicaState(members);
    this.#log = new DeltaLog(this.#state.vector, LOG_DOTS);
  }

  /** Restores a document from the output of `save`. Returns null if the bytes are malformed. */
  static load(bytes: Uint8Array, self: number, members: number): CrdtDocument | null {
    const whole = decodeDelta(bytes, members);
    const document = new CrdtDocument(self, members);
    const isWhole = whole !== null && whole.base.every((counter) => counter === 0);
    if (!isWhole || !document.#state.restore(whole.upTo, whole.entries, whole.parts)) return null;
    document.#log = new DeltaLog(whole.upTo, LOG_DOTS);
    return document;
  }

  /** The version vector of the mutations that this document includes. */
  get vector(): Vector {
    return this.#state.vector;
  }

  /**
   * Applies a mutation and returns the delta to send to the other replicas.
   * @param wall Wall clock in microseconds since 1970, for last-writer-wins timestamps; 0 if there is none.
   * @throws RangeError if the object has another type, an index or number is out of range, a name or value is too
   * large, the name is not valid Unicode, or maps nest too deeply. The document is then unchanged.
   */
  mutate(name: string, mutation: Mutation, wall: number = 0): Uint8Array {
    checkMutation(mutation);
    const isOther = hasTypeConflict(this.#state, name, mutation);
    const delta = isOther ? null : deltaOf(this.#state, name, mutation, this.#self, wall);
    const bytes = delta === null ? null : encodeDelta(delta);
    // A delta that the decoder rejects would reach no other replica, and would make every later save unreadable.
    if (delta === null || bytes === null || decodeDelta(bytes, this.#members) === null)
      throw new RangeError(
        `Cannot apply ${mutation.type} "${mutation.action}" to object "${name}": type mismatch, invalid name, value out of range or nesting too deep.`,
      );
    this.#log.record(this.#state.join(delta)!, this.#state.vector);
    return bytes;
  }

  /**
   * Joins a delta from another replica.
   * @returns `joined` on success, `early` if the delta depends on others that must be applied first, or `bad` if it is
   * malformed.
   */
  apply(bytes: Uint8Array): 'joined' | 'early' | 'bad' {
    const delta = decodeDelta(bytes, this.#members);
    if (delta === null) return 'bad';
    if (!this.#state.accepts(delta)) return 'early';
    const change = this.#state.join(delta);
    if (change === null) return 'bad';
    this.#log.record(change, this.#state.vector);
    return 'joined';
  }

  /** Returns one delta with everything that a replica with vector `theirs` is missing. */
  missing(theirs: Vector): Uint8Array {
    return encodeDelta(this.#log.missing(this.#state, theirs).delta);
  }

  /**
   * Returns the value of an object: none if the name is unused, and several if it was given several types concurrently.
   */
  read(name: string): CrdtValue[] {
    return valuesOf(this.#state.node(name));
  }

  /** Returns the names of all nonempty objects. */
  names(): string[] {
    return this.#state.names();
  }

  /** Returns a hex digest of the visible state and the vector. Equal documents have equal roots. */
  root(): string {
    return this.#state.root();
  }

  /**
   * Discards the tombstones and log entries that are causally stable.
   * @param vectors The latest known durable vector of each member, by member index.
   */
  compact(vectors: readonly Vector[]): void {
    const known = meetVectors(vectors);
    this.#state.collectGarbage(known, vectors.reduce(joinVectors, this.#state.vector));
    this.#log.prune(known);
  }

  /** Serializes the document for `load`. After compaction, the size is proportional to the visible state. */
  save(): Uint8Array {
    return encodeDelta(this.#state.whole());
  }
}
