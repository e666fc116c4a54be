import type { Descriptor, Micros, NodeId } from '@hypersync/interface';
import type { Time } from '../primitives/time.ts';

/** A timer this short batches work instead of waiting for a peer, so it always runs. */
const SHORT_TIMER: Micros = 10_000;
/** For how long the clock can stand. A Byzantine member can feign a slow link, so it gets less. */
const ALLOWANCE = { crash: 600_000_000, byzantine: 120_000_000 };
/** The share of the time without congestion by which the allowance recovers. */
const RECOVERY = 1 / 2;

type Traits = Pick<Descriptor, 'guarantee' | 'timing' | 'faults'>;

/**
 * The time that mechanisms see. A mechanism cannot tell a message that is crossing a slow link from a lost one, and
 * would retransmit it or replace the leader. So the clock stands while such messages are moving toward this node, or
 * toward more than a third of the members. The others do not wait for fewer, because they are a quorum without them.
 *
 * No mechanism's safety depends on the rate of this clock.
 */
export class MechanismClock {
  readonly #self: NodeId;
  readonly #time: Time;
  #allowance: Micros = ALLOWANCE.byzantine;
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
  enter({ guarantee, timing, faults }: Traits): Time {
    // Such a leader holds its office by timed heartbeats, which pass a slow link, and repeats only what was rejected.
    if (guarantee === 'total-order' && faults.model === 'crash') return this.#time;
    this.#allowance = faults.model === 'crash' ? ALLOWANCE.crash : ALLOWANCE.byzantine;
    return {
      monotonic: () => this.#now(),
      wall: () => (timing === 'synchronous-slots' ? this.#slotTime() : this.#time.wall()),
      wake: (at, callback) => this.#wake(at, callback),
    };
  }

  /** Takes the transport's report of the congested members. */
  update(congested: readonly NodeId[], members: readonly { readonly id: NodeId }[]): void {
    const now = this.#advance();
    const { since, until } = this.#pause;
    const count = members.filter(({ id }) => congested.includes(id)).length;
    if (congested.includes(this.#self) || 3 * count > members.length)
      this.#pause = { since: now < until ? since : now, until: Number.POSITIVE_INFINITY };
    else if (count === 0) this.#pause = { since, until: now };
    // The copies of a broadcast do not all arrive together. The last ones get as long again.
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
    const granted = Math.max(0, Math.min(paused, Math.ceil(this.#allowance - this.#spent)));
    const recovered = RECOVERY * (now - this.#updatedAt - paused);
    this.#lag += granted;
    this.#spent = Math.max(0, this.#spent + granted - recovered);
    this.#updatedAt = now;
    return now;
  }

  /** Slots follow the wall clock, so that stands too. It then jumps ahead, and the slots in between stay empty. */
  #slotTime(): ReturnType<Time['wall']> {
    const now = this.#advance();
    const wall = this.#time.wall();
    const isPaused = now < this.#pause.until && this.#spent < this.#allowance;
    return isPaused ? { ...wall, at: wall.at - (now - this.#pause.since) } : wall;
  }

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
