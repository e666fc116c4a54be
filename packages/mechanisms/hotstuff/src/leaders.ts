import type { Epoch, NodeId } from '@hypersync/interface';
import { type ByteReader, ByteWriter, type StateWriter, type WeightTable } from '@hypersync/consensus-kit';

/** A member's record as a leader, derived from the committed chain. */
interface Reputation {
  /** Number of windows in which it failed since its last success, up to `MAX_STRIKES`. */
  readonly strikes: number;
  /** The last window in which it failed. */
  readonly lastStrike: number;
  /** The last window in which it is excluded from leading. */
  readonly outUntil: number;
}

const GOOD: Reputation = { strikes: 0, lastStrike: -1, outUntil: -1 };
const MAX_STRIKES = 5;
/**
 * A window's leaders are fixed this many rounds ahead, so that every healthy member has committed the blocks they
 * depend on.
 */
const SETTLED_BEFORE = 6;
/** Number of windows whose leaders are kept. */
const KEPT_WINDOWS = 8;
/** Number of consecutive certified rounds that the three-chain commit rule needs. */
const LONGEST_CHAIN = 3;

/**
 * Round-robin leader selection with reputation. It excludes members that recently failed or are proven faulty. It is
 * derived only from the committed chain, so members with the same chain agree. A round that the chain skips counts as a
 * failure of its leader, and a committed block as a success.
 *
 * Rounds are grouped into windows. A failing leader is excluded for 1, 2, 4 or more windows, but the excluded members
 * always hold less than 1/3 of the weight. A member that lags in committing may choose different leaders for a while.
 * That wastes rounds but is safe, and timeouts bring the member up to date.
 */
export class LeaderSchedule {
  readonly #table: WeightTable;
  readonly #epoch: Epoch;
  readonly #windowRounds: number;
  /**
   * Number of consecutive rounds per leader. With equal weights it is 1, because over 2/3 of the members are live, so
   * three live ones are adjacent somewhere. With unequal weights, each live member may be between failed ones, and must
   * be able to commit by itself.
   */
  readonly #tenure: number;
  #lastRound = 0;
  readonly #reputations = new Map<NodeId, Reputation>();
  /** Members with committed evidence against them. */
  readonly #convicted = new Set<NodeId>();
  /** The leader rotation of each fixed window. */
  readonly #settled = new Map<number, readonly NodeId[]>();
  #nextWindow = 0;
  /** Cached provisional rotation of a window that is not fixed yet. */
  #tentative: { readonly window: number; readonly leaders: readonly NodeId[] } | null = null;

  constructor(table: WeightTable, epoch: Epoch) {
    this.#table = table;
    this.#epoch = epoch;
    this.#windowRounds = Math.max(4, table.size);
    this.#tenure = new Set(table.members.map(({ weight }) => weight)).size === 1 ? 1 : LONGEST_CHAIN;
  }

  leaderOf(round: number): NodeId {
    const window = this.#windowOf(round);
    const leaders = this.#settled.get(window) ?? this.#tentativeLeaders(window);
    return leaders[Math.floor((round + this.#epoch) / this.#tenure) % leaders.length]!;
  }

  #windowOf(round: number): number {
    return Math.floor((round - 1) / this.#windowRounds);
  }

  #tentativeLeaders(window: number): readonly NodeId[] {
    if (this.#tentative?.window !== window) this.#tentative = { window, leaders: this.#leadersIn(window) };
    return this.#tentative.leaders;
  }

  /** Records a committed block. Blocks must be recorded in chain order. */
  committed(round: number, author: NodeId): void {
    for (let skipped = this.#lastRound + 1; skipped < round; skipped++) {
      this.#settleUpTo(skipped);
      this.#failed(this.leaderOf(skipped), this.#windowOf(skipped));
    }
    this.#settleUpTo(round);
    this.#reputations.delete(author);
    this.#lastRound = round;
    this.#tentative = null;
  }

  /** Excludes a member with committed evidence against it from leading for the rest of the epoch. */
  convict(id: NodeId): void {
    this.#convicted.add(id);
    this.#tentative = null;
  }

  isConvicted(id: NodeId): boolean {
    return this.#convicted.has(id);
  }

  /** Fixes the leaders of all windows that depend only on rounds before `round`. */
  #settleUpTo(round: number): void {
    while (this.#nextWindow * this.#windowRounds + 1 - SETTLED_BEFORE <= round) {
      this.#settled.set(this.#nextWindow, this.#leadersIn(this.#nextWindow));
      this.#settled.delete(this.#nextWindow - KEPT_WINDOWS);
      this.#nextWindow++;
    }
  }

  /**
   * Gives a leader a strike, at most one per window. It is excluded until 2^(strikes - 1) windows after the next one,
   * whose leaders may already be fixed.
   */
  #failed(leader: NodeId, window: number): void {
    const { strikes, lastStrike } = this.#reputations.get(leader) ?? GOOD;
    if (lastStrike === window) return;
    const next = Math.min(MAX_STRIKES, strikes + 1);
    this.#reputations.set(leader, { strikes: next, lastStrike: window, outUntil: window + 1 + (1 << (next - 1)) });
  }

  /**
   * Returns the members that may lead in a window. Convicted members are excluded first, then those with the most
   * strikes. A member stays in if its exclusion would bring the excluded weight to 1/3.
   */
  #leadersIn(window: number): readonly NodeId[] {
    const out = new Set<NodeId>();
    const failing = [...this.#reputations].filter(([, { outUntil }]) => outUntil >= window);
    failing.sort(([a, x], [b, y]) => y.strikes - x.strikes || (a < b ? -1 : 1));
    for (const id of [...[...this.#convicted].sort(), ...failing.map(([failed]) => failed)]) {
      if (out.has(id)) continue;
      const weight = this.#table.tally(out) + this.#table.weightOf(id);
      if (3 * weight < this.#table.total) out.add(id);
    }
    return this.#table.ids.filter((id) => !out.has(id));
  }

  /** Returns the members excluded from leading in this round's window. */
  skippedIn(round: number): NodeId[] {
    const window = this.#windowOf(round);
    const leaders = this.#settled.get(window) ?? this.#leadersIn(window);
    return this.#table.ids.filter((id) => !leaders.includes(id));
  }

  /** Returns the canonical encoding, for snapshots. */
  encode(): Uint8Array {
    const writer = new ByteWriter(256).varint(this.#lastRound).varint(this.#nextWindow);
    const reputations = [...this.#reputations].sort(([a], [b]) => (a < b ? -1 : 1));
    writer.list(reputations, (w, [id, { strikes, lastStrike, outUntil }]) => {
      w.varint(this.#table.ids.indexOf(id)).varint(strikes).varint(lastStrike).varint(outUntil);
    });
    writer.list([...this.#convicted].sort(), (w, id) => void w.varint(this.#table.ids.indexOf(id)));
    writer.list([...this.#settled.values()], (w, leaders) => {
      w.list(leaders, (w2, id) => void w2.varint(this.#table.ids.indexOf(id)));
    });
    return writer.finish();
  }

  static decode(reader: ByteReader, table: WeightTable, epoch: Epoch): LeaderSchedule {
    const schedule = new LeaderSchedule(table, epoch);
    schedule.#lastRound = reader.varint();
    schedule.#nextWindow = reader.varint();
    const member = (): NodeId => table.ids[reader.varint(table.size - 1)]!;
    reader.list(table.size, (r) => {
      const id = member();
      schedule.#reputations.set(id, { strikes: r.varint(), lastStrike: r.varint(), outUntil: r.varint() });
    });
    for (const id of reader.list(table.size, member)) schedule.#convicted.add(id);
    const settled = reader.list(KEPT_WINDOWS, (r) => {
      const leaders = r.list(table.size, member);
      if (leaders.length === 0) r.fail();
      return leaders;
    });
    const first = schedule.#nextWindow - settled.length;
    settled.forEach((leaders, i) => schedule.#settled.set(first + i, leaders));
    return schedule;
  }

  clone(): LeaderSchedule {
    const copy = new LeaderSchedule(this.#table, this.#epoch);
    copy.#lastRound = this.#lastRound;
    copy.#nextWindow = this.#nextWindow;
    for (const [id, reputation] of this.#reputations) copy.#reputations.set(id, reputation);
    for (const id of this.#convicted) copy.#convicted.add(id);
    for (const [window, leaders] of this.#settled) copy.#settled.set(window, leaders);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.bytes(this.encode());
  }
}
