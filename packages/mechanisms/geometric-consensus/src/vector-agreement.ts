import {
  invariant,
  ReliableBroadcast,
  type AgreementProtocol,
  type Committee,
  type StateWriter,
} from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { Config } from './config.ts';
import { nextExtent, nextPoint, sweepLength, sweepsFor } from './contraction.ts';
import type { GridPoint } from './grid.ts';
import { RoundValues } from './round-values.ts';
import {
  decodeStatement,
  decodeValue,
  encodeStatement,
  encodeValue,
  type Statement,
  type RoundValue,
} from './statements.ts';

/**
 * Asynchronous Byzantine vector agreement (Mendes, Herlihy, Vaidya, Garg, "Multidimensional agreement in Byzantine
 * systems", Distrib. Comput. 28, 2015). In each round, a member:
 * 1. reliably broadcasts its value;
 * 2. waits for n - f values and n - f witnesses, members whose reported values it has too (Abraham, Amit, Dolev 2004);
 * 3. moves to a point in the safe area.
 *
 * Any two correct members then share n - f values, so their safe areas intersect and the range halves.
 *
 * In every round, each member bounds the remaining rounds from its own values. The smallest bound of any correct member
 * is valid for all (see `nextExtent`). A member that is done marks its last value as final and keeps acting as a
 * witness.
 */
export class VectorAgreement implements AgreementProtocol {
  readonly #config: Config;
  readonly #committee: Committee;
  #broadcast: ReliableBroadcast;
  #values: RoundValues;
  readonly #reported = new Set<number>();
  /** This member's values by round. The last index is the current round. */
  readonly #own: GridPoint[] = [];
  /** Whether this member has sent its final value, or has decided without a reading. */
  #over = false;
  #output: GridPoint | null = null;
  /** Per round, a bit mask of the members whose values were used. */
  readonly #used = new Map<number, number>();
  /** Upper bound on the number of rounds. */
  #bound: number;
  #contributors: readonly number[] | null = null;
  #statements: Uint8Array[] = [];

  constructor(config: Config, committee: Committee) {
    const { grid, maxRounds } = config;
    this.#config = config;
    this.#committee = committee;
    this.#bound = maxRounds;
    this.#values = new RoundValues(committee.n, maxRounds);
    this.#broadcast = new ReliableBroadcast(committee, (maxRounds + 1) * committee.n, (slot, payload) => {
      const value = decodeValue(grid, payload);
      // Round 0 carries the readings, which a correct member never marks as final.
      const isFirstRound = slot < committee.n;
      return value !== null && !(value.final && isFirstRound);
    });
  }

  readonly deadline = null;

  get joined(): boolean {
    return this.#own.length > 0 || this.#over;
  }

  get begun(): boolean {
    return this.#values.membersWith(0) !== 0;
  }

  get present(): readonly number[] {
    return this.#values.chains.flatMap((chain, member) => (chain.length > 0 ? [member] : []));
  }

  get contributors(): readonly number[] | null {
    return this.#contributors;
  }

  get output(): Uint8Array | null {
    return this.#output === null ? null : this.#config.grid.present(this.#output);
  }

  /** This member's values by round, in grid units, for invariant checks. */
  get trail(): readonly GridPoint[] {
    return this.#own;
  }

  /** All delivered values by member and round, for invariant checks. */
  get received(): readonly (readonly GridPoint[])[] {
    return this.#values.chains;
  }

  /** Per round since startup, a bit mask of the members whose values were used, for invariant checks. */
  get used(): ReadonlyMap<number, number> {
    return this.#used;
  }

  join(_now: Micros, reading: Uint8Array): void {
    invariant(!this.joined, 'a member gives one reading to an agreement');
    this.#send(decodeValue(this.#config.grid, reading)!.point, { final: false });
    this.#advance();
  }

  /**
   * Decides without a reading of this member. The safe area of n - f final values lies among the correct outputs, so a
   * point in it is as valid and as close as those outputs.
   */
  observe(): void {
    const { finals } = this.#values;
    if (finals.length < this.#quorum) return;
    this.#over = true;
    this.#decide(nextPoint(finals, this.#committee.f, this.#config.validity, 0));
  }

  #decide(point: GridPoint): void {
    this.#contributors = this.present;
    this.#emit({ kind: 'done', point });
  }

  #send(point: GridPoint, { final }: Pick<RoundValue, 'final'>): void {
    invariant(!this.#over, 'no value follows the final one', { round: this.#own.length });
    const slot = this.#own.length * this.#committee.n + this.#committee.self;
    this.#own.push(point);
    this.#over = final;
    this.#broadcast.send(slot, encodeValue(this.#config.grid, { point, final }));
    this.#flushBroadcast();
    if (final) this.#decide(point);
  }

  #emit(statement: Statement): void {
    this.#statements.push(encodeStatement(this.#config.grid, statement));
  }

  /** Queues the pending statements of the reliable broadcast, keeping them in order with the others. */
  #flushBroadcast(): void {
    for (const statement of this.#broadcast.takeStatements()) this.#emit({ kind: 'broadcast', statement });
  }

  recall(bytes: Uint8Array): boolean {
    const decoded = decodeStatement(this.#config.grid, bytes);
    if (decoded?.kind === 'report') this.#reported.add(decoded.round);
    if (decoded?.kind === 'done') this.#over = true;
    if (decoded?.kind !== 'broadcast') return decoded !== null;
    this.#broadcast.recall(decoded.statement);
    if (decoded.statement.step !== 'send') return true;
    const value = decodeValue(this.#config.grid, decoded.statement.payload);
    if (value === null) return false;
    this.#own.push(value.point);
    this.#over = value.final;
    return true;
  }

  hear(_now: Micros, from: number, bytes: Uint8Array): boolean {
    const decoded = decodeStatement(this.#config.grid, bytes);
    if (decoded === null) return false;
    switch (decoded.kind) {
      case 'broadcast':
        if (!this.#broadcast.hear(from, decoded.statement)) return false;
        this.#flushBroadcast();
        for (const slot of this.#broadcast.takeDelivered()) this.#delivered(slot);
        break;
      case 'report':
        if (!this.#values.report(from, decoded.round, decoded.members, this.#quorum)) return false;
        break;
      case 'done':
        if (from === this.#committee.self) this.#output = decoded.point;
        break;
    }
    this.#advance();
    return true;
  }

  #delivered(slot: number): void {
    const { n } = this.#committee;
    const value = decodeValue(this.#config.grid, this.#broadcast.delivered(slot)!);
    if (value !== null) this.#values.add(slot % n, Math.floor(slot / n), value); // null only with more than f faults
  }

  get #quorum(): number {
    return this.#committee.n - this.#committee.f;
  }

  #advance(): void {
    for (let round = 0; round <= this.#values.rounds; round++) this.#report(round);
    while (this.#move());
  }

  /** Sends the report for a round once n - f values have arrived, if some member is still active in that round. */
  #report(round: number): void {
    if (this.#reported.has(round) || this.#values.count(round) < this.#quorum || !this.#values.live(round)) return;
    this.#reported.add(round);
    const values = this.#values.count(round);
    invariant(values > 2 * this.#committee.f, 'most reported values are from correct members', { round, values });
    this.#emit({ kind: 'report', round, members: this.#values.membersWith(round) });
  }

  /** Advances to the next round if this one has enough values and witnesses. Returns whether it did. */
  #move(): boolean {
    const round = this.#own.length - 1;
    if (round < 0 || this.#over) return false;
    if (this.#values.count(round) < this.#quorum || this.#values.witnesses(round) < this.#quorum) return false;
    const { n, f } = this.#committee;
    const { grid, validity } = this.#config;
    const points = this.#values.points(round);
    this.#used.set(round, this.#values.membersWith(round));
    const sweeps = sweepsFor(nextExtent(points, n, f), grid.closeness);
    this.#bound = Math.min(this.#bound, round + 1 + sweeps * sweepLength(validity, grid.dimension));
    this.#send(nextPoint(points, f, validity, round), { final: round + 1 >= this.#bound });
    return true;
  }

  time(): void {
    // The protocol is asynchronous and has no timers.
  }

  takeStatements(): Uint8Array[] {
    const statements = this.#statements;
    this.#statements = [];
    return statements;
  }

  takeContradicting(): number[] {
    return this.#broadcast.takeContradicting();
  }

  detail(): Readonly<Record<string, number | string | boolean>> {
    const { validity } = this.#config;
    return { round: this.#own.length - 1, rounds: this.#bound, validity, over: this.#over };
  }

  clone(): VectorAgreement {
    const copy = new VectorAgreement(this.#config, this.#committee);
    copy.#broadcast = this.#broadcast.clone();
    copy.#values = this.#values.clone();
    for (const round of this.#reported) copy.#reported.add(round);
    for (const [round, members] of this.#used) copy.#used.set(round, members);
    copy.#own.push(...this.#own);
    copy.#over = this.#over;
    copy.#contributors = this.#contributors;
    copy.#output = this.#output;
    copy.#bound = this.#bound;
    copy.#statements = [...this.#statements];
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#broadcast.writeTo(state);
    this.#values.writeTo(state);
    state
      .set(this.#reported)
      .data(this.#used)
      .data([this.#own, this.#over, this.#output, this.#contributors, this.#bound, this.#statements]);
  }
}
