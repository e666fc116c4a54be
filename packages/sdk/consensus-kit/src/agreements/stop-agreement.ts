import type { Micros } from '@hypersync/interface';
import { decodeBroadcast, encodeBroadcast } from '../broadcast/broadcast-statement.ts';
import { ReliableBroadcast, type Committee } from '../broadcast/reliable-broadcast.ts';
import { decodeStopSign } from '../operations/ledger.ts';
import { STOP_METADATA_BYTES } from '../convergence/frontier-cut.ts';
import type { StateWriter } from '../state-writer.ts';
import type { AgreementProtocol } from './protocol.ts';

/** Maximum size of a statement in the agreement on a stop sign, in bytes. */
export const STOP_STATEMENT_BYTES = STOP_METADATA_BYTES + 32;

/**
 * Agreement 0, which decides the end of the epoch. Each member that is asked to stop reliably broadcasts the stop sign.
 * The sign is decided once f + 1 members have broadcast it, so Byzantine members cannot end the epoch alone. Either all
 * correct members decide or none does. A member keeps the first sign that reaches this threshold, so correct members
 * are certain to decide the same sign only if no second sign reaches it. The hosts vote on one sign afterwards.
 */
export class StopAgreement implements AgreementProtocol {
  readonly #committee: Committee;
  #broadcast: ReliableBroadcast;
  #joined = false;
  #output: Uint8Array | null = null;

  constructor(committee: Committee) {
    this.#committee = committee;
    this.#broadcast = new ReliableBroadcast(committee, committee.n, isStopSign);
  }

  get joined(): boolean {
    return this.#joined;
  }

  readonly begun = false;
  readonly deadline = null;

  /** The encoded stop sign. */
  get output(): Uint8Array | null {
    return this.#output;
  }

  join(_now: Micros, sign: Uint8Array): void {
    this.#joined = true;
    this.#broadcast.send(this.#committee.self, sign);
  }

  recall(statement: Uint8Array): boolean {
    const decoded = decodeBroadcast(statement, STOP_STATEMENT_BYTES);
    if (decoded === null) return false;
    if (decoded.step === 'send') this.#joined = true;
    this.#broadcast.recall(decoded);
    return true;
  }

  hear(_now: Micros, from: number, statement: Uint8Array): boolean {
    const decoded = decodeBroadcast(statement, STOP_STATEMENT_BYTES);
    if (decoded === null || !this.#broadcast.hear(from, decoded)) return false;
    for (const slot of this.#broadcast.takeDelivered()) this.#count(this.#broadcast.delivered(slot)!);
    return true;
  }

  #count(sign: Uint8Array): void {
    const key = String.fromCharCode(...sign);
    let endorsements = 0;
    for (let slot = 0; slot < this.#committee.n; slot++) {
      const other = this.#broadcast.delivered(slot);
      if (other !== null && String.fromCharCode(...other) === key) endorsements++;
    }
    if (endorsements > this.#committee.f) this.#output ??= sign;
  }

  time(): void {
    // This protocol has no timers.
  }

  takeStatements(): Uint8Array[] {
    return this.#broadcast.takeStatements().map((statement) => encodeBroadcast(statement));
  }

  takeContradicting(): number[] {
    return this.#broadcast.takeContradicting();
  }

  detail(): Readonly<Record<string, number | string | boolean>> {
    return {};
  }

  clone(): StopAgreement {
    const copy = new StopAgreement(this.#committee);
    copy.#broadcast = this.#broadcast.clone();
    copy.#joined = this.#joined;
    copy.#output = this.#output;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#joined, this.#output]);
    this.#broadcast.writeTo(state);
  }
}

function isStopSign(_slot: number, payload: Uint8Array): boolean {
  return decodeStopSign(payload) !== null;
}
