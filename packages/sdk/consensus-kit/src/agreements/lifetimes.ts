import { MECHANISM_FEATURES, type Micros } from '@hypersync/interface';
import type { Committee } from '../broadcast/reliable-broadcast.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import type { Output } from './output.ts';
import { SERIES_SETTINGS, type SeriesSetup } from './series-options.ts';

const SECOND: Micros = 1_000_000;
/** Smaller differences are delays of messages or jitter of the clock, and not worth a write. */
const TOLERANCE = SECOND;
const LONGEST = SERIES_SETTINGS.readingTtlSeconds.max * SECOND;

/**
 * When the members' readings expire, and with them a result.
 *
 * Each member decides when its own reading expires, and tells its peers the remaining time, so clocks need not agree.
 * Deadlines are on the monotonic clock. The wall clock only measures how long the member was down.
 */
export class Lifetimes {
  readonly #committee: Committee;
  readonly #defaultTtl: Micros;
  #now: Micros = 0;
  /** Wall-clock time minus monotonic time. */
  #offset: Micros = 0;
  /** By member, the deadline of its latest reading. */
  #readings: Micros[];
  /**
   * By agreement and member, the deadline of its input, or null if that is not known. An agreement can wait for a
   * missing reading for any time, so an input may be much older than the member's latest reading.
   */
  #inputs = new Map<number, readonly (Micros | null)[]>();
  #restored: Micros = 0;
  /** The record from before a restart, until the first step brings the time. */
  #stored: Uint8Array | null;
  #isChanged = false;

  /** Returns null if readings never expire, as in a cluster whose members may run a release without expiry. */
  static of(options: SeriesSetup, stored: Uint8Array | null): Lifetimes | null {
    const { descriptor, featureVersion = 0, committee, settings } = options;
    if (featureVersion < MECHANISM_FEATURES.expiringReadings || descriptor.capabilities.clock !== true) return null;
    const seconds = settings.readingTtlSeconds ?? SERIES_SETTINGS.readingTtlSeconds.default;
    return new Lifetimes(committee, seconds * SECOND, stored);
  }

  private constructor(committee: Committee, defaultTtl: Micros, stored: Uint8Array | null) {
    this.#committee = committee;
    this.#defaultTtl = defaultTtl;
    this.#readings = Array.from({ length: committee.n }, () => 0);
    this.#stored = stored;
  }

  /** Sets the time at the start of a step. */
  advance(now: Micros, wall: Micros | undefined): void {
    this.#now = now;
    if (wall !== undefined && Math.abs(wall - now - this.#offset) > TOLERANCE / 10) {
      this.#offset = wall - now;
      this.#isChanged = true;
    }
    if (this.#stored !== null) this.#load(this.#stored);
    this.#stored = null;
  }

  /** The remaining lifetime of this member's latest reading, which is 0 once that has expired. */
  get ownReadingMs(): number {
    return this.#remainingMs(this.#readings[this.#committee.self]!);
  }

  /** Returns the remaining lifetime of this member's input to an agreement, if it has given one. */
  ownInputMs(round: number): number | undefined {
    const deadline = this.#inputs.get(round)?.[this.#committee.self] ?? null;
    return deadline === null ? undefined : this.#remainingMs(deadline);
  }

  /** Starts the lifetime of a new reading of this member. */
  renewOwn(ttlSeconds?: number): void {
    this.#readings[this.#committee.self] =
      this.#now + (ttlSeconds === undefined ? this.#defaultTtl : ttlSeconds * SECOND);
    this.#isChanged = true;
  }

  /** Notes that this member's latest reading is its input to an agreement. */
  useOwn(round: number): void {
    const { self } = this.#committee;
    this.#setInput(round, self, this.#readings[self]!);
  }

  hearReading(member: number, remainingMs: number): void {
    const [known, deadline] = [this.#readings[member]!, this.#deadlineIn(remainingMs)];
    this.#isChanged ||= Math.abs(deadline - Math.max(known, this.#now)) > TOLERANCE;
    if (remainingMs > 0 || known > this.#now) this.#readings[member] = deadline;
  }

  hearInput(round: number, member: number, remainingMs: number): void {
    const [known, deadline] = [this.#inputs.get(round)?.[member] ?? null, this.#deadlineIn(remainingMs)];
    if (known === null || deadline < known - TOLERANCE) this.#setInput(round, member, deadline);
  }

  /**
   * Gives the default lifetime to the inputs of an output that only other members have relayed, and discards the
   * agreements before `oldest`.
   */
  settle({ round, contributors }: Output, oldest: number): void {
    for (const member of contributors)
      if ((this.#inputs.get(round)?.[member] ?? null) === null)
        this.#setInput(round, member, this.#now + this.#defaultTtl);
    for (const earlier of this.#inputs.keys()) if (earlier < oldest && earlier !== round) this.#inputs.delete(earlier);
  }

  /** Returns the members whose latest reading, or whose input to agreement `from` or a later one, has not expired. */
  live(from: number): readonly number[] {
    return this.#deadlines(from).flatMap((deadline, member) => (deadline > this.#now ? [member] : []));
  }

  /** Counts the inputs of an output that have expired. */
  expiredInputs(output: Output): number {
    return this.#inputsOf(output).filter((deadline) => deadline <= this.#now).length;
  }

  /**
   * Returns when an output stops being a result: once fewer than n - f members have a live reading, or more than f of
   * its inputs have expired. A single expired input must not suffice, or a Byzantine member could void every result.
   */
  endOf(output: Output): Micros {
    const { f } = this.#committee;
    const ascending = (a: Micros, b: Micros): number => a - b;
    const lastQuorum = this.#deadlines(output.round).toSorted(ascending)[f]!;
    return Math.min(lastQuorum, this.#inputsOf(output).toSorted(ascending)[f] ?? lastQuorum);
  }

  /** When a result from a backup or the previous epoch expires. */
  get endOfRestored(): Micros {
    return this.#restored;
  }

  /** Starts the lifetime of a restored result, which is the default one unless a time on the wall clock is given. */
  renewRestored(wall?: Micros): void {
    const ttl = wall === undefined ? this.#defaultTtl : Math.min(wall - this.wallTimeOf(this.#now), LONGEST);
    this.#restored = Math.max(0, this.#now + ttl);
    this.#isChanged = true;
  }

  get restoredMs(): number {
    return this.#remainingMs(this.#restored);
  }

  /** Takes a restored result's lifetime from the peers. A Byzantine one can only raise it, and up to the default. */
  hearRestored(remainingMs: number): void {
    const deadline = this.#now + Math.min(remainingMs * 1000, this.#defaultTtl);
    this.#isChanged ||= deadline > this.#restored + TOLERANCE;
    this.#restored = Math.max(this.#restored, deadline);
  }

  hasPassed(deadline: Micros): boolean {
    return deadline <= this.#now;
  }

  wallTimeOf(time: Micros): Micros {
    return Math.max(0, time + this.#offset);
  }

  /** Returns the record to store, or null if nothing has changed since the last call. */
  takeRecord(): Uint8Array | null {
    if (!this.#isChanged) return null;
    this.#isChanged = false;
    const writer = new ByteWriter().varint(this.wallTimeOf(this.#now)).varint(this.restoredMs);
    for (const deadline of this.#readings) writer.varint(this.#remainingMs(deadline));
    for (const [round, deadlines] of this.#inputs) {
      writer.varint(round);
      for (const deadline of deadlines) writer.bool(deadline !== null).varint(this.#remainingMs(deadline ?? 0));
    }
    return writer.finish();
  }

  /** If the wall clock has gone back, as on a host without a battery, the readings have an unknown age and expire. */
  #load(record: Uint8Array): void {
    const reader = new ByteReader(record);
    const elapsed = this.wallTimeOf(this.#now) - reader.varint();
    const downtime = elapsed < -TOLERANCE ? LONGEST : Math.max(0, elapsed);
    const deadline = (): Micros => Math.max(0, this.#now + reader.varint() * 1000 - downtime);
    this.#restored = deadline();
    this.#readings = this.#readings.map(deadline);
    const input = (): Micros | null => {
      const [isKnown, time] = [reader.bool(), deadline()];
      return isKnown ? time : null;
    };
    while (reader.remaining > 0) this.#inputs.set(reader.varint(), this.#readings.map(input));
    // A clock that comes right later must not revive what has expired now.
    this.#isChanged = true;
  }

  #deadlines(from: number): readonly Micros[] {
    const inputs = [...this.#inputs].flatMap(([round, deadlines]) => (round >= from ? [deadlines] : []));
    return this.#readings.map((latest, member) => Math.max(latest, ...inputs.map((one) => one[member] ?? 0)));
  }

  #inputsOf({ round, contributors }: Output): readonly Micros[] {
    return contributors.map((member) => this.#inputs.get(round)?.[member] ?? 0);
  }

  #setInput(round: number, member: number, deadline: Micros): void {
    const known = this.#inputs.get(round) ?? this.#readings.map(() => null);
    this.#inputs.set(round, known.with(member, deadline));
    this.#isChanged = true;
  }

  #deadlineIn(ms: number): Micros {
    return this.#now + Math.min(ms * 1000, LONGEST);
  }

  #remainingMs(deadline: Micros): number {
    return Math.max(0, Math.floor((deadline - this.#now) / 1000));
  }

  clone(): Lifetimes {
    const copy = new Lifetimes(this.#committee, this.#defaultTtl, this.#stored);
    copy.#now = this.#now;
    copy.#offset = this.#offset;
    copy.#readings = [...this.#readings];
    copy.#inputs = new Map(this.#inputs);
    copy.#restored = this.#restored;
    copy.#isChanged = this.#isChanged;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([String(this.#offset), this.#readings, this.#restored, this.#stored, this.#isChanged]);
    state.map(this.#inputs, (writer, deadlines) => void writer.data(deadlines));
  }
}
