import type { Epoch, Micros, Position, StopSign, Ticket } from '@hypersync/interface';
import { compareSigns, STOP_METADATA_BYTES } from '../convergence/frontier-cut.ts';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';

type G = 'approximate';

/** How long a frozen member waits for its peers before it seals alone, in retransmission intervals. */
const GRACE = 40;

/**
 * Takes a member from `stop` to `sealed`. A frozen member starts no new agreement. It seals once it is idle and enough
 * peers report that they are idle and no further ahead, or when the grace period ends. Its final state does not include
 * an agreement that peers finish later.
 */
export class EpochStop {
  readonly #epoch: Epoch;
  #tickets: readonly { readonly ticket: Ticket; readonly sign: StopSign }[] = [];
  #sign: StopSign | null = null;
  #graceDeadline: Micros = 0;
  #sealed = false;

  constructor(epoch: Epoch) {
    this.#epoch = epoch;
  }

  /** True once enough members have endorsed a stop sign. */
  get frozen(): boolean {
    return this.#sign !== null;
  }

  get sealed(): boolean {
    return this.#sealed;
  }

  get deadline(): Micros | null {
    return this.frozen && !this.#sealed ? this.#graceDeadline : null;
  }

  /** Records a `stop` request. Rejects the ticket and returns false if the stop sign is invalid or too large. */
  request(fx: EffectsBuilder<G>, ticket: Ticket, sign: StopSign): boolean {
    if (sign.nextEpoch <= this.#epoch) fx.reject(ticket, 'invalid');
    else if (sign.metadata.length > STOP_METADATA_BYTES) fx.reject(ticket, 'too-large');
    else {
      this.#tickets = [...this.#tickets, { ticket, sign }];
      return true;
    }
    return false;
  }

  freeze(sign: StopSign, now: Micros, retransmit: Micros): void {
    this.#sign = sign;
    this.#graceDeadline = now + GRACE * retransmit;
  }

  /** Restores the sealed state after a restart. */
  resume(sign: StopSign): void {
    this.#sign = sign;
    this.#sealed = true;
  }

  /** Whether this member should seal now. See the class for the rule. */
  shouldSeal(now: Micros, isIdle: boolean, arePeersIdle: boolean): boolean {
    return this.frozen && !this.#sealed && ((isIdle && arePeersIdle) || now >= this.#graceDeadline);
  }

  /** Seals the epoch and resolves the pending `stop` requests. */
  seal(fx: EffectsBuilder<G>, position: Position<G>, state: Uint8Array): StopSign {
    this.#sealed = true;
    const sign = this.#sign!;
    fx.seal({ sign, position, state });
    this.answer(fx, position);
    return sign;
  }

  /** Resolves the pending `stop` requests once the epoch is sealed, including requests made afterwards. */
  answer(fx: EffectsBuilder<G>, position: Position<G>): void {
    for (const { ticket, sign } of this.#tickets) {
      if (this.#sign !== null && compareSigns(sign, this.#sign) === 0)
        fx.resolve(ticket, { kind: 'committed', position });
      else fx.reject(ticket, 'superseded');
    }
    this.#tickets = [];
  }

  clone(): EpochStop {
    const copy = new EpochStop(this.#epoch);
    copy.#tickets = this.#tickets;
    copy.#sign = this.#sign;
    copy.#graceDeadline = this.#graceDeadline;
    copy.#sealed = this.#sealed;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#sealed, this.#graceDeadline, this.#sign?.nextEpoch ?? 0, this.#sign?.metadata ?? null]);
    state.list(this.#tickets, (writer, { ticket }) => writer.varint(ticket));
  }
}
