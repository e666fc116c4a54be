import type { Descriptor, Micros, NodeId } from '@hypersync/interface';
import type { Time } from '../primitives/time.ts';

/** A timer this short batches work instead of waiting for a peer, so it always runs. */
const SHORT_TIMER: Micros = 10_000;
/** After congestion, the receivers get this share of its duration to answer, but no more than the limit. */
const ANSWER = { share: 1 / 8, limit: 1_500_000 };
/** The share of the time without congestion by which the allowance recovers. */
const RECOVERY = 1 / 2;

interface Policy {
  /** The speed of the clock during a pause, by whether this node is one of the congested. */
  readonly rate: { readonly receiver: number; readonly other: number };
  /** Congestion toward more than this share of the members pauses the clock. */
  readonly tolerated: number;
  /** How much time the clock can lose at a stretch. */
  readonly allowance: Micros;
}

const STOPPED = { receiver: 0, other: 0 };
const POLICIES = {
  /**
   * Any congested link can delay the heartbeats of an election, and a new leader may have to fetch the largest entry
   * within a timeout. The clock still runs, so that a failed leader is replaced.
   */
  elected: { rate: { receiver: 1 / 16, other: 1 / 4 }, tolerated: 0, allowance: Number.POSITIVE_INFINITY },
  leaderless: { rate: STOPPED, tolerated: 1 / 3, allowance: 600_000_000 },
  /** A faulty member can feign a slow link. */
  byzantine: { rate: STOPPED, tolerated: 1 / 3, allowance: 120_000_000 },
} satisfies Record<string, Policy>;

type Traits = Pick<Descriptor, 'capabilities' | 'timing' | 'faults'>;

/**
 * The time that mechanisms see. A mechanism cannot tell a message that is crossing a slow link from a lost one, and
 * would retransmit it or replace the leader. So the clock pauses while such messages are moving toward this node, or
 * toward more members than the mechanism can do without.
 *
 * Without leases, no mechanism's safety depends on the rate of this clock.
 */
export class MechanismClock {
  readonly #self: NodeId;
  readonly #time: Time;
  #policy: Policy = POLICIES.byzantine;
  #role: keyof Policy['rate'] = 'other';
  /** How much of the policy's allowance is used up. */
  #spent: Micros = 0;
  /** How far this clock is behind the real one. */
  #lag: Micros = 0;
  #updatedAt: Micros = 0;
  /** In real time. `until` is infinite while the cause lasts. */
  #pause = { since: 0, until: 0 };

  constructor(self: NodeId, time: Time) {
    this.#self = self;
    this.#time = time;
  }

  /** Returns the time for the mechanism of the epoch that the node is entering. */
  enter({ capabilities, timing, faults }: Traits): Time {
    // A lease is safe only on a clock that keeps its rate.
    if (capabilities.leases) return this.#time;
    if (faults.model !== 'crash') this.#policy = POLICIES.byzantine;
    else this.#policy = capabilities.leader ? POLICIES.elected : POLICIES.leaderless;
    this.#advance();
    this.#spent = 0;
    return {
      monotonic: () => this.#now(),
      wall: () => (timing === 'synchronous-slots' ? this.#slotTime() : this.#time.wall()),
      wake: (at, callback) => this.#wake(at, callback),
    };
  }

  /**
   * Takes the transport's report of the congested members. The clock pauses while this node or too many members are
   * congested. If fewer remain, the pause lasts as long again as it has so far. Once none remains, it lasts at most
   * until the receivers have had time to answer.
   */
  update(congested: readonly NodeId[], members: readonly { readonly id: NodeId }[]): void {
    const now = this.#advance();
    const { since, until } = this.#pause;
    const count = members.filter(({ id }) => congested.includes(id)).length;
    const answeredAt = now + Math.min(ANSWER.limit, Math.floor(ANSWER.share * (now - since)));
    this.#role = congested.includes(this.#self) ? 'receiver' : 'other';
    if (this.#role === 'receiver' || count / members.length > this.#policy.tolerated)
      this.#pause = { since: now < until ? since : now, until: Number.POSITIVE_INFINITY };
    else if (count === 0) this.#pause = { since, until: Math.min(until, answeredAt) };
    // The copies of a broadcast do not all arrive together. The pause is doubled, so that the last copies have time to
    // arrive.
    else if (until === Number.POSITIVE_INFINITY) this.#pause = { since, until: 2 * now - since };
  }

  #now(): Micros {
    const real = this.#advance();
    return real - this.#lag;
  }

  /** Accounts for the time since the last call, and returns the real time. */
  #advance(): Micros {
    const now = this.#time.monotonic();
    const paused = Math.max(0, Math.min(now, this.#pause.until) - this.#updatedAt);
    const { rate, allowance } = this.#policy;
    const granted = Math.max(0, Math.ceil(Math.min((1 - rate[this.#role]) * paused, allowance - this.#spent)));
    const recovered = RECOVERY * (now - this.#updatedAt - paused);
    this.#lag += granted;
    this.#spent = Math.max(0, this.#spent + granted - recovered);
    this.#updatedAt = now;
    return now;
  }

  /**
   * Returns the wall time for a mechanism with slots. That time stops during a pause too. It jumps ahead afterwards,
   * and the slots in between stay empty.
   */
  #slotTime(): ReturnType<Time['wall']> {
    const now = this.#advance();
    const wall = this.#time.wall();
    const isPaused = now < this.#pause.until && this.#spent < this.#policy.allowance;
    return isPaused ? { ...wall, at: wall.at - (now - this.#pause.since) } : wall;
  }

  /**
   * Sets a timer in this clock's time. A pause delays the timer, unless at most {@link SHORT_TIMER} is left. The timer
   * then fires, and the clock jumps ahead to `at`, so that the mechanism sees its deadline as reached.
   */
  #wake(at: Micros, callback: () => void): () => void {
    const check = (): void => {
      const left = at - this.#now();
      if (left > SHORT_TIMER) {
        cancel = this.#time.wake(at + this.#lag, check);
        return;
      }
      this.#lag -= Math.max(0, left);
      callback();
    };
    this.#advance();
    let cancel = this.#time.wake(at + this.#lag, check);
    return () => cancel();
  }
}
