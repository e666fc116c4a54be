import type { StateWriter } from '../state-writer.ts';
import type { Epoch, Guarantee, Input, NodeId, Position, StopSign, Ticket } from '@hypersync/interface';
import { FrontierCut, STOP_METADATA_BYTES, compareSigns } from './frontier-cut.ts';
import type { StableOutput } from './stable-output.ts';
import { covers, type Vector } from './version-vector.ts';

type InputOf<T extends Input['t']> = Extract<Input, { t: T }>;

/** A mechanism's position and encoded state at the end of an epoch. */
export interface FinalState<G extends Guarantee> {
  readonly position: Position<G>;
  readonly state: Uint8Array;
}

/**
 * Takes one member of a mechanism without a total order from `stop` to `sealed`. The member freezes, learns where every
 * other member froze, receives all events up to the resulting cut, and seals.
 *
 * The mechanism must not apply events beyond `limits` from permanently lost members, including events that it has
 * already buffered.
 */
export class EpochEnd<G extends Guarantee> {
  readonly #epoch: Epoch;
  readonly #members: readonly NodeId[];
  readonly #self: number;
  readonly #retired: readonly number[];
  #cut: FrontierCut;
  #stops: readonly { readonly ticket: Ticket; readonly sign: StopSign }[] = [];
  #final: FinalState<G> | null = null;
  #limits: Vector;

  /**
   * @param members The node of each writer.
   * @param retired The retired writers. The epoch ends without them, as it does without lost members.
   */
  constructor(
    epoch: Epoch,
    members: readonly NodeId[],
    self: number,
    cut: FrontierCut,
    retired: readonly number[] = [],
  ) {
    this.#retired = retired;
    this.#epoch = epoch;
    this.#members = members;
    this.#self = self;
    this.#cut = cut;
    this.#limits = this.#knownLimits();
  }

  get cut(): FrontierCut {
    return this.#cut;
  }

  /** True once this member has frozen. It then creates no more events in this epoch. */
  get frozen(): boolean {
    return this.#cut.isFrozen(this.#self);
  }

  get sealed(): boolean {
    return this.#final !== null;
  }

  /** Whether `member` has been declared permanently lost, so that the epoch ends without it. */
  isLost(member: number): boolean {
    return this.frozen && this.#cut.lost.includes(member);
  }

  /**
   * For each member, the last event that belongs to this epoch as far as this member knows, or infinity if there is no
   * bound yet. Later events must be ignored.
   */
  get limits(): Vector {
    return this.#limits;
  }

  /** Whether all events in the vector are within `limits`. */
  admits(events: Vector): boolean {
    return covers(this.#limits, events);
  }

  #knownLimits(): Vector {
    const { cut } = this.#cut;
    const known = (member: number): number =>
      this.isLost(member) ? this.#cut.knownBy(this.#self, member) : Number.POSITIVE_INFINITY;
    return cut ?? this.#members.map((_, member) => known(member));
  }

  /**
   * Handles a `stop` input. Returns true if it changed this member's freeze.
   * @param has The events that this member has from each member.
   */
  stop(output: StableOutput<G>, { ticket, sign, lost = [] }: InputOf<'stop'>, has: Vector): boolean {
    const lostIndexes = [...this.#retired, ...lost.map((id) => this.#members.lastIndexOf(id))];
    const isValid = sign.nextEpoch > this.#epoch && !lostIndexes.includes(-1) && !lostIndexes.includes(this.#self);
    if (!isValid) output.reject(ticket, 'invalid');
    else if (sign.metadata.length > STOP_METADATA_BYTES) output.reject(ticket, 'too-large');
    else {
      this.#stops = [...this.#stops, { ticket, sign }];
      const changed = this.#cut.freeze(this.#self, has, sign, lostIndexes);
      this.#limits = this.#knownLimits();
      return changed;
    }
    return false;
  }

  /**
   * Merges a peer's view of the cut. A member that learns of a freeze also freezes, and adopts the same lost members.
   * Returns true if it learned anything new.
   */
  learn(from: number, cut: FrontierCut, has: Vector): boolean {
    if (this.isLost(from)) return false;
    const changed = this.#cut.merge(cut.without(this.#self));
    const sign = this.#cut.sign;
    if (sign !== null) this.#cut.freeze(this.#self, has, sign);
    if (changed) this.#limits = this.#knownLimits();
    return changed;
  }

  /**
   * Seals once `frontier` covers the cut, and resolves the pending `stop` requests. Returns true on the call that
   * seals; the caller must then persist the cut.
   */
  settle(output: StableOutput<G>, frontier: Vector, finish: (cut: Vector) => FinalState<G>): boolean {
    const { cut, sign } = this.#cut;
    if (cut === null || sign === null || this.isLost(this.#self) || !covers(frontier, cut)) return false;
    const first = this.#final === null;
    const final = this.#final ?? finish(cut);
    this.#final = final;
    this.#cut.decide();
    if (first) output.seal({ sign, ...final });
    for (const { ticket, sign: wanted } of this.#stops) {
      if (compareSigns(wanted, sign) !== 0) output.reject(ticket, 'superseded');
      else output.resolve(ticket, { kind: 'committed', position: final.position });
    }
    this.#stops = [];
    return first;
  }

  clone(): EpochEnd<G> {
    const copy = new EpochEnd<G>(this.#epoch, this.#members, this.#self, this.#cut.clone(), this.#retired);
    copy.#stops = this.#stops;
    copy.#final = this.#final;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#cut.writeTo(state);
    state.bool(this.sealed).list(this.#stops, (writer, { ticket }) => writer.varint(ticket));
  }
}
