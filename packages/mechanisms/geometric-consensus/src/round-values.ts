import type { StateWriter } from '@hypersync/consensus-kit';
import type { GridPoint } from './grid.ts';
import type { RoundValue } from './statements.ts';

interface MemberValues {
  /** Delivered values by round. May have gaps. */
  readonly delivered: Map<number, RoundValue>;
  /** The values from round 0 up to the first gap or final value. */
  readonly chain: GridPoint[];
  /** Whether the last value of `chain` is final. */
  over: boolean;
}

/**
 * All members' values by round, as delivered by reliable broadcast and therefore the same at all correct members. A
 * value counts once all earlier values of its member have arrived. A final value stands for its member in all later
 * rounds. Sets of members are bit masks, because there are at most 13 members.
 */
export class RoundValues {
  readonly #maxRounds: number;
  readonly #members: MemberValues[];
  readonly #reports = new Map<number, Map<number, number>>();

  constructor(members: number, maxRounds: number) {
    this.#maxRounds = maxRounds;
    this.#members = Array.from({ length: members }, () => ({ delivered: new Map(), chain: [], over: false }));
  }

  add(member: number, round: number, value: RoundValue): void {
    const known = this.#members[member]!;
    known.delivered.set(round, value);
    for (;;) {
      const next = known.delivered.get(known.chain.length);
      if (next === undefined || known.over) return;
      known.chain.push(next.point);
      known.over = next.final;
    }
  }

  /** The gap-free values, by member and round. */
  get chains(): readonly (readonly GridPoint[])[] {
    return this.#members.map(({ chain }) => chain);
  }

  /** The final values that have arrived. */
  get finals(): readonly GridPoint[] {
    return this.#members.filter(({ over }) => over).map(({ chain }) => chain.at(-1)!);
  }

  /** The highest round for which any member has a value. */
  get rounds(): number {
    return Math.max(...this.#members.map(({ chain }) => chain.length)) - 1;
  }

  /** Returns a member's value in a round, or null if it has not arrived. */
  #value({ chain, over }: MemberValues, round: number): GridPoint | null {
    return (over && round >= chain.length ? chain.at(-1) : chain[round]) ?? null;
  }

  /** Returns the bit mask of the members whose value for a round has arrived. */
  membersWith(round: number): number {
    let bits = 0;
    for (const [member, values] of this.#members.entries())
      if (this.#value(values, round) !== null) bits |= 1 << member;
    return bits;
  }

  count(round: number): number {
    return bitCount(this.membersWith(round));
  }

  /** Returns the available values of a round, in member order. */
  points(round: number): readonly GridPoint[] {
    return this.#members.map((values) => this.#value(values, round)).filter((point) => point !== null);
  }

  /** Whether any member has sent a value for this round, as opposed to an earlier final value. */
  live(round: number): boolean {
    return this.#members.some(({ chain }) => chain.length > round);
  }

  /** Records a member's first report for a round. Returns false if no correct member could have sent it. */
  report(from: number, round: number, members: number, quorum: number): boolean {
    if (round > this.#maxRounds || members >= 1 << this.#members.length || bitCount(members) < quorum) return false;
    const reports = this.#reports.get(round) ?? new Map<number, number>();
    this.#reports.set(round, reports);
    if (!reports.has(from)) reports.set(from, members);
    return true;
  }

  /** Returns the number of witnesses: members whose reported values have all been delivered here. */
  witnesses(round: number): number {
    const have = this.membersWith(round);
    return [...(this.#reports.get(round)?.values() ?? [])].filter((members) => (members & ~have) === 0).length;
  }

  clone(): RoundValues {
    const copy = new RoundValues(this.#members.length, this.#maxRounds);
    for (const [i, { delivered, chain, over }] of this.#members.entries())
      copy.#members[i] = { delivered: new Map(delivered), chain: [...chain], over };
    for (const [round, reports] of this.#reports) copy.#reports.set(round, new Map(reports));
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const { delivered, chain, over } of this.#members) {
      state.map(delivered, (writer, { point, final }) => void writer.data([point, final]));
      state.data([chain, over]);
    }
    state.map(this.#reports, (writer, reports) => void writer.data(reports));
  }
}

function bitCount(bits: number): number {
  let count = 0;
  for (let rest = bits; rest > 0; rest >>>= 1) count += rest & 1;
  return count;
}
