import { encodeSeriesMessage, BATCH_BYTES, MAX_REPORTS, type AgreementReport } from './messages.ts';
import type { StateWriter } from '../state-writer.ts';
import { Agreement } from './agreement.ts';
import type { Lifetimes } from './lifetimes.ts';
import type { AgreementProtocol } from './protocol.ts';
import type { SeriesSetup } from './series-options.ts';
import { StopAgreement } from './stop-agreement.ts';

/** The round number reserved for agreeing on the end of the epoch. */
export const STOP_ROUND = 0;
/** Messages are accepted for this many agreements beyond the last finished one. */
const AHEAD = 2;

/** The agreements that a member holds: a few finished ones for lagging peers, the current one and the next. */
export class AgreementWindow {
  readonly #options: SeriesSetup;
  #agreements = new Map<number, Agreement>();
  /** The last agreement that this member has finished. */
  last = 0;

  constructor(options: SeriesSetup) {
    this.#options = options;
  }

  get all(): ReadonlyMap<number, Agreement> {
    return this.#agreements;
  }

  get(round: number): AgreementProtocol | null {
    return this.#agreements.get(round)?.protocol ?? null;
  }

  /** The agreement after the last finished one, or null if it has not been opened yet. */
  get current(): AgreementProtocol | null {
    return this.get(this.last + 1);
  }

  /** True if this member knows of no agreement in progress. */
  get idle(): boolean {
    const { current } = this;
    return current === null || !(current.joined || current.begun);
  }

  /** The oldest retained round. Earlier agreements have been discarded. */
  get oldest(): number {
    return Math.max(1, this.last + 1 - this.#options.settings.retained);
  }

  /** Whether statements for `round` are accepted. False if it has been discarded or is too far ahead. */
  accepts(round: number): boolean {
    return this.#agreements.has(round) || round === STOP_ROUND || this.#isAhead(round, this.last);
  }

  #isAhead(round: number, last: number): boolean {
    return round > last && round <= last + AHEAD;
  }

  open(round: number): Agreement {
    const known = this.#agreements.get(round);
    if (known !== undefined) return known;
    const { committee, ids, limits, start } = this.#options;
    const protocol = round === STOP_ROUND ? new StopAgreement(committee) : start();
    const agreement = new Agreement(round, protocol, ids.length, committee.self, limits);
    this.#agreements.set(round, agreement);
    return agreement;
  }

  forget(): void {
    for (const round of this.#agreements.keys())
      if (round !== STOP_ROUND && round < this.oldest) this.#agreements.delete(round);
  }

  /** Returns a progress report for each agreement, except those that are finished here and `settled`. */
  reports(settled: (round: number) => boolean): readonly AgreementReport[] {
    const reports: AgreementReport[] = [];
    for (const [round, { durable, heard }] of this.#agreements) {
      const over = round !== STOP_ROUND && round <= this.last && settled(round);
      if (!over && reports.length < MAX_REPORTS) reports.push({ round, said: durable, heard });
    }
    return reports;
  }

  /** Whether the peer's reports show that it has sent statements that this member has not received. */
  lacks(peer: number, reports: readonly AgreementReport[]): boolean {
    return reports.some(({ round, said: made }) => {
      const heard = this.#agreements.get(round)?.heard[peer] ?? 0;
      return made > heard && this.accepts(round);
    });
  }

  /** Returns messages with the statements that a peer lacks, given its last finished agreement and its reports. */
  missing(last: number, reports: readonly AgreementReport[], lifetimes: Lifetimes | null): readonly Uint8Array[] {
    const { self } = this.#options.committee;
    const messages: Uint8Array[] = [];
    for (const [round, agreement] of this.#agreements) {
      const report = reports.find((one) => one.round === round);
      if (report === undefined && !this.#isAhead(round, last)) continue;
      for (let first = report?.heard[self] ?? 0; first < agreement.durable;) {
        const statements = agreement.batch(first, BATCH_BYTES);
        messages.push(
          encodeSeriesMessage({ kind: 'say', round, first, statements, lifetimeMs: lifetimes?.ownInputMs(round) }),
        );
        first += statements.length;
      }
    }
    return messages;
  }

  clone(): AgreementWindow {
    const copy = new AgreementWindow(this.#options);
    copy.#agreements = new Map([...this.#agreements].map(([round, agreement]) => [round, agreement.clone()]));
    copy.last = this.last;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.last).map(this.#agreements, (_writer, agreement) => agreement.writeTo(state));
  }
}
