import { invariant, type Committee, type StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';

export type Bit = 0 | 1;

/** A message of one binary consensus instance. `aux` may carry both bits. */
export type BinaryStatement =
  | { readonly kind: 'estimate'; readonly round: number; readonly bit: Bit }
  | { readonly kind: 'coordinate'; readonly round: number; readonly bit: Bit }
  | { readonly kind: 'aux'; readonly round: number; readonly bits: readonly Bit[] };

/** Highest round accepted. Timeouts grow with each round, so only a very long unstable period reaches it. */
export const MAX_BINARY_ROUNDS = 200;

interface Round {
  /** The members that have sent the estimate 0, and those that have sent 1. */
  readonly estimates: readonly [Set<number>, Set<number>];
  readonly sentEstimates: Set<Bit>;
  coordinated: Bit | null;
  sentCoordinate: boolean;
  readonly aux: Map<number, readonly Bit[]>;
  sentAux: boolean;
  /** When to stop waiting for the coordinator; null until a bit is usable. */
  timeoutAt: Micros | null;
}

/**
 * Signature-free binary Byzantine consensus for n > 3f: the partially synchronous variant of DBFT (Crain, Gramoli,
 * Larrea, Raynal, "DBFT: efficient leaderless Byzantine consensus", NCA 2018). It is safe at any delay, and decides
 * once messages arrive within the timeout, which grows with each round. In a round:
 * 1. Members send their estimates by binary-value broadcast, which filters out bits that no correct member holds.
 * 2. A coordinator suggests one of the remaining bits.
 * 3. Each member sends the bits that it supports in an `aux` message.
 * 4. A bit that n - f members support exclusively becomes the estimate, and is decided if it equals the round's parity.
 *    If no bit has such support, the parity becomes the estimate.
 *
 * After deciding, a member takes part in two more rounds, so that the others can decide too.
 */
export class BinaryConsensus {
  readonly #committee: Committee;
  readonly #delta: Micros;
  /** Rotates the coordinator, so that concurrent instances have different ones. */
  readonly #offset: number;
  readonly #rounds = new Map<number, Round>();
  /** The current round, from 1. It is 0 until this member proposes, and above `#lastRound` once it has finished. */
  #round = 0;
  #decision: Bit | null = null;
  #lastRound = MAX_BINARY_ROUNDS;
  #outbox: BinaryStatement[] = [];

  constructor(committee: Committee, delta: Micros, offset: number) {
    this.#committee = committee;
    this.#delta = delta;
    this.#offset = offset;
  }

  get decision(): Bit | null {
    return this.#decision;
  }

  get proposed(): boolean {
    return this.#round > 0;
  }

  get round(): number {
    return this.#round;
  }

  /** The estimates sent in round 1, proposed or echoed, for invariant checks. */
  get estimated(): readonly Bit[] {
    return [...(this.#rounds.get(1)?.sentEstimates ?? [])];
  }

  takeStatements(): BinaryStatement[] {
    const statements = this.#outbox;
    this.#outbox = [];
    return statements;
  }

  /** Proposes a bit. Only the first proposal counts. */
  propose(now: Micros, bit: Bit): void {
    if (this.#round > 0) return;
    this.#enter(1, bit);
    this.#advance(now);
  }

  #enter(round: number, estimate: Bit): void {
    invariant(round === this.#round + 1, 'rounds are entered once and in order', { from: this.#round, to: round });
    this.#round = round;
    this.#sendEstimate(round, estimate);
  }

  #ensureRound(round: number): Round {
    const known = this.#rounds.get(round) ?? {
      estimates: [new Set<number>(), new Set<number>()] as const,
      sentEstimates: new Set<Bit>(),
      coordinated: null,
      sentCoordinate: false,
      aux: new Map<number, readonly Bit[]>(),
      sentAux: false,
      timeoutAt: null,
    };
    this.#rounds.set(round, known);
    return known;
  }

  #sendEstimate(round: number, bit: Bit): void {
    const { sentEstimates } = this.#ensureRound(round);
    if (sentEstimates.has(bit)) return;
    sentEstimates.add(bit);
    this.#outbox.push({ kind: 'estimate', round, bit });
  }

  /** Restores a statement that this member sent before a restart. */
  recall(statement: BinaryStatement): void {
    const state = this.#ensureRound(statement.round);
    if (statement.kind === 'estimate') state.sentEstimates.add(statement.bit);
    else if (statement.kind === 'coordinate') state.sentCoordinate = true;
    else state.sentAux = true;
  }

  /** Handles a statement. Returns false if no correct member could have sent it. */
  hear(now: Micros, from: number, statement: BinaryStatement): boolean {
    const { round } = statement;
    if (round < 1 || round > MAX_BINARY_ROUNDS) return false;
    const state = this.#ensureRound(round);
    if (statement.kind === 'estimate') this.#heardEstimate(from, round, state, statement.bit);
    else if (statement.kind === 'aux') {
      if (!state.aux.has(from)) state.aux.set(from, statement.bits);
    } else if (from !== this.#coordinator(round)) return false;
    else state.coordinated ??= statement.bit;
    this.#advance(now);
    return true;
  }

  /** Records an estimate, and echoes it once more than f members, and thus a correct one, have sent it. */
  #heardEstimate(from: number, round: number, state: Round, bit: Bit): void {
    state.estimates[bit].add(from);
    if (state.estimates[bit].size > this.#committee.f) this.#sendEstimate(round, bit);
  }

  #coordinator(round: number): number {
    return (round + this.#offset) % this.#committee.n;
  }

  /** Returns DBFT's `bin_values`: the bits with 2f + 1 estimates, which all correct members will eventually have. */
  #usable(state: Round): readonly Bit[] {
    return ([0, 1] as const).filter((bit) => state.estimates[bit].size > 2 * this.#committee.f);
  }

  time(now: Micros): void {
    this.#advance(now);
  }

  get deadline(): Micros | null {
    if (this.#round === 0 || this.#round > this.#lastRound) return null;
    const { timeoutAt, sentAux } = this.#ensureRound(this.#round);
    return sentAux ? null : timeoutAt;
  }

  #advance(now: Micros): void {
    while (this.#round > 0 && this.#round <= this.#lastRound && this.#step(now));
  }

  /** Runs the current round as far as possible. Returns true if it has ended. */
  #step(now: Micros): boolean {
    const round = this.#round;
    const state = this.#ensureRound(round);
    const usable = this.#usable(state);
    if (usable.length === 0) return false;
    state.timeoutAt ??= now + this.#delta * round;
    if (!state.sentCoordinate && this.#coordinator(round) === this.#committee.self) {
      state.sentCoordinate = true;
      this.#outbox.push({ kind: 'coordinate', round, bit: usable[0]! });
    }
    if (!state.sentAux) this.#sendAux(now, round, state, usable);
    return state.sentAux && this.#conclude(state, usable);
  }

  /**
   * Sends `aux` with the coordinator's bit if it is usable. Otherwise sends all usable bits: after the timeout, or
   * immediately in round 1 if 1 is the only one.
   */
  #sendAux(now: Micros, round: number, state: Round, usable: readonly Bit[]): void {
    invariant(!state.sentAux, 'a member votes once in a round', { round });
    const { coordinated, timeoutAt } = state;
    const follows = coordinated !== null && usable.includes(coordinated);
    const unanimous = round === 1 && usable.length === 1 && usable[0] === 1;
    if (!follows && !unanimous && now < timeoutAt!) return;
    state.sentAux = true;
    this.#outbox.push({ kind: 'aux', round, bits: follows ? [coordinated] : usable });
  }

  /** Step 4. Ends the round once n - f `aux` messages carry only usable bits, and returns whether it has ended. */
  #conclude(state: Round, usable: readonly Bit[]): boolean {
    const { n, f } = this.#committee;
    const usableAux = [...state.aux.values()].filter((bits) => bits.every((bit) => usable.includes(bit)));
    const exclusive = ([0, 1] as const).find((bit) => count(usableAux, [bit]) >= n - f);
    if (exclusive === undefined && usableAux.length < n - f) return false;
    const parity = (this.#round % 2) as Bit;
    if (exclusive === parity && this.#decision === null) {
      invariant(usable.includes(parity), 'a decided bit was estimated by a quorum', { round: this.#round });
      this.#decision = parity;
      this.#lastRound = this.#round + 2;
    }
    if (this.#round < this.#lastRound) this.#enter(this.#round + 1, exclusive ?? parity);
    else this.#round++;
    return true;
  }

  clone(): BinaryConsensus {
    const copy = new BinaryConsensus(this.#committee, this.#delta, this.#offset);
    for (const [round, state] of this.#rounds)
      copy.#rounds.set(round, {
        ...state,
        estimates: [new Set(state.estimates[0]), new Set(state.estimates[1])],
        sentEstimates: new Set(state.sentEstimates),
        aux: new Map(state.aux),
      });
    copy.#round = this.#round;
    copy.#decision = this.#decision;
    copy.#lastRound = this.#lastRound;
    copy.#outbox = [...this.#outbox];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#round, this.#decision, this.#lastRound]);
    state.map(
      this.#rounds,
      (writer, { estimates, sentEstimates, coordinated, sentCoordinate, aux, sentAux, timeoutAt }) => {
        writer.set(estimates[0]).set(estimates[1]).set(sentEstimates).data(aux);
        writer.data([coordinated, sentCoordinate, sentAux, timeoutAt]);
      },
    );
    state.list(this.#outbox, (writer, statement) => void writer.data({ ...statement }));
  }
}

/** Counts the `aux` messages that carry exactly these bits. */
function count(messages: readonly (readonly Bit[])[], bits: readonly Bit[]): number {
  return messages.filter((one) => one.length === bits.length && one.every((bit, i) => bit === bits[i])).length;
}
