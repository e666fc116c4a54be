import {
  invariant,
  ReliableBroadcast,
  type AgreementProtocol,
  type Committee,
  type StateWriter,
} from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { BinaryConsensus, type Bit } from './binary-consensus.ts';
import { centreOf } from './centre.ts';
import type { Config } from './config.ts';
import type { Point } from './manifolds/manifold.ts';
import { decodeStatement, encodeStatement, type Statement } from './statements.ts';

/** The bits of the binary consensus on whether a member's reading is in the core set. */
const INCLUDE: Bit = 1;
const EXCLUDE: Bit = 0;

/**
 * Exact Byzantine agreement on a centre:
 * 1. Every member reliably broadcasts its reading.
 * 2. One binary consensus per member selects at least n - f readings (agreement on a core set: Ben-Or, Kelmer, Rabin
 *    1994; as in HoneyBadger and Red Belly).
 * 3. Every member computes the same robust centre of those readings, in member order.
 *
 * The members do not iterate, because no Byzantine convergence bound is known for general manifolds.
 */
export class SetAgreement implements AgreementProtocol {
  readonly #config: Config;
  readonly #committee: Committee;
  #broadcast: ReliableBroadcast;
  readonly #instances: BinaryConsensus[];
  readonly #readings: (Point | null)[];
  #joined = false;
  /** When to vote against the missing readings; null until n - f readings are accepted. */
  #excludeAt: Micros | null = null;
  #sentDone = false;
  #output: Uint8Array | null = null;
  #contributors: readonly number[] | null = null;
  #statements: Uint8Array[] = [];

  constructor(config: Config, committee: Committee) {
    const { ball, delta } = config;
    this.#config = config;
    this.#committee = committee;
    this.#broadcast = new ReliableBroadcast(committee, committee.n, (_slot, payload) => ball.decode(payload) !== null);
    this.#instances = Array.from({ length: committee.n }, (_, member) => new BinaryConsensus(committee, delta, member));
    this.#readings = Array.from({ length: committee.n }, () => null);
  }

  get joined(): boolean {
    return this.#joined || this.#sentDone;
  }

  get begun(): boolean {
    return this.#readings.some((reading) => reading !== null);
  }

  get present(): readonly number[] {
    return this.#readings.flatMap((reading, member) => (reading === null ? [] : [member]));
  }

  get contributors(): readonly number[] | null {
    return this.#contributors;
  }

  get output(): Uint8Array | null {
    return this.#output;
  }

  get deadline(): Micros | null {
    const open = this.#instances.some((instance) => !instance.proposed);
    const times = this.#instances.map((instance) => instance.deadline);
    if (open) times.push(this.#excludeAt);
    return times.reduce((least, time) => (least === null || (time !== null && time < least) ? time : least), null);
  }

  /** Whether each member's reading is in the core set, or null while undecided, for invariant checks. */
  get members(): readonly (boolean | null)[] {
    return this.#instances.map(({ decision }) => (decision === null ? null : decision === INCLUDE));
  }

  /** The round 1 estimates sent for each member's reading, for invariant checks. */
  get estimated(): readonly (readonly Bit[])[] {
    return this.#instances.map((instance) => instance.estimated);
  }

  /** The configuration, for invariant checks. */
  get config(): Config {
    return this.#config;
  }

  /** The delivered readings, for invariant checks. */
  get readings(): readonly (Point | null)[] {
    return this.#readings;
  }

  join(now: Micros, reading: Uint8Array): void {
    invariant(!this.joined, 'a member gives one reading to an agreement');
    this.#joined = true;
    this.#broadcast.send(this.#committee.self, reading);
    this.#advance(now);
  }

  observe(): void {
    this.#conclude();
  }

  recall(bytes: Uint8Array): boolean {
    const decoded = decodeStatement(bytes, this.#config.ball.pointBytes);
    if (decoded?.kind === 'broadcast') {
      this.#broadcast.recall(decoded.statement);
      if (decoded.statement.step === 'send') this.#joined = true;
    } else if (decoded?.kind === 'binary') this.#instances[decoded.member]?.recall(decoded.statement);
    else if (decoded?.kind === 'done') this.#sentDone = true;
    else return false;
    return true;
  }

  hear(now: Micros, from: number, bytes: Uint8Array): boolean {
    const decoded = decodeStatement(bytes, this.#config.ball.pointBytes);
    if (decoded === null || !this.#take(now, from, decoded)) return false;
    this.#advance(now);
    return true;
  }

  #take(now: Micros, from: number, decoded: Statement): boolean {
    switch (decoded.kind) {
      case 'broadcast': {
        if (!this.#broadcast.hear(from, decoded.statement)) return false;
        for (const slot of this.#broadcast.takeDelivered()) this.#delivered(slot);
        return true;
      }
      case 'binary':
        return this.#instances[decoded.member]?.hear(now, from, decoded.statement) ?? false;
      case 'done':
        if (from === this.#committee.self) this.#output = decoded.output;
        return true;
      case 'step':
        return false;
    }
  }

  #delivered(slot: number): void {
    this.#readings[slot] = this.#config.ball.decode(this.#broadcast.delivered(slot)!);
  }

  time(now: Micros): void {
    for (const instance of this.#instances) instance.time(now);
    this.#advance(now);
  }

  #advance(now: Micros): void {
    const { n, f } = this.#committee;
    const present = this.#readings.filter((reading) => reading !== null).length;
    for (const [member, instance] of this.#instances.entries())
      if (this.#readings[member] !== null) instance.propose(now, INCLUDE);
    // Once n - f readings are accepted, wait `delta` for slower ones, and then vote against the rest.
    const accepted = this.#instances.filter(({ decision }) => decision === INCLUDE).length;
    if (accepted >= n - f && present < n) this.#excludeAt ??= now + this.#config.delta;
    if (this.#excludeAt !== null && now >= this.#excludeAt)
      for (const instance of this.#instances) instance.propose(now, EXCLUDE);
    this.#flushStatements();
    if (this.#joined) this.#conclude();
  }

  #flushStatements(): void {
    for (const statement of this.#broadcast.takeStatements()) this.#emit({ kind: 'broadcast', statement });
    for (const [member, instance] of this.#instances.entries())
      for (const statement of instance.takeStatements()) this.#emit({ kind: 'binary', member, statement });
  }

  #emit(statement: Statement): void {
    this.#statements.push(encodeStatement(statement));
  }

  /** Computes the centre once all instances have decided and all accepted readings are delivered. */
  #conclude(): void {
    if (this.#sentDone) return;
    const points: Point[] = [];
    for (const [member, { decision }] of this.#instances.entries()) {
      const reading = this.#readings[member] ?? null;
      if (decision === null || (decision === INCLUDE && reading === null)) return;
      if (decision === INCLUDE) points.push(reading!);
    }
    if (points.length === 0) return; // only with more than f faults
    const { ball, centre } = this.#config;
    this.#sentDone = true;
    this.#contributors = this.members.flatMap((isCounted, member) => (isCounted === true ? [member] : []));
    this.#emit({ kind: 'done', output: ball.quantise(centreOf(ball.manifold, points, centre)) });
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
    const decided = this.#instances.filter(({ decision }) => decision !== null).length;
    const round = Math.max(...this.#instances.map((instance) => instance.round));
    return { readings: this.#readings.filter((reading) => reading !== null).length, decided, round };
  }

  clone(): SetAgreement {
    const copy = new SetAgreement(this.#config, this.#committee);
    copy.#broadcast = this.#broadcast.clone();
    for (const [i, instance] of this.#instances.entries()) copy.#instances[i] = instance.clone();
    for (const [i, reading] of this.#readings.entries()) copy.#readings[i] = reading;
    copy.#joined = this.#joined;
    copy.#excludeAt = this.#excludeAt;
    copy.#sentDone = this.#sentDone;
    copy.#contributors = this.#contributors;
    copy.#output = this.#output;
    copy.#statements = [...this.#statements];
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#broadcast.writeTo(state);
    for (const instance of this.#instances) instance.writeTo(state);
    state.data(this.#contributors);
    state.data([this.#readings, this.#joined, this.#excludeAt, this.#sentDone, this.#output, this.#statements]);
  }
}
