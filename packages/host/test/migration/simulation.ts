import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { Prng } from '@hypersync/consensus-kit';
import { VirtualClock } from './virtual-clock.ts';

/** The same in every run of the tests, unless somebody asks for another one. */
export const SEED = Number(process.env['HYPERSYNC_SEED'] ?? 1);

/** Least and most that something takes, microseconds: a local network, a solid-state disk, a thread beside the main one. */
const TAKES = {
  message: [50, 500],
  disk: [100, 2000],
  signature: [50, 300],
  call: [5, 100],
  start: [1000, 20_000],
} as const;
const LONGEST_STALL = 200_000;
/** No test's own time-out can ring during a run. */
const MOST_MS = 3_600_000;

export interface Conditions {
  readonly seed: number;
  /** One in so many things that take time takes up to 200 ms more; default: none. */
  readonly stalls?: number;
  /** Is told everything that happens, line by line. */
  readonly story?: ((line: string) => void) | undefined;
}

export interface Simulated<T> {
  readonly value: T;
  /** Digest of all that happened, and when. */
  readonly trace: string;
}

/** Time and chance of one run. */
export class Simulation {
  /** For what a scenario chooses. */
  readonly random: Prng;
  readonly clock = new VirtualClock();
  readonly #conditions: Conditions;
  readonly #delays: Prng;
  readonly #trace = createHash('sha256');
  #failure: { readonly thrown: unknown } | null = null;

  private constructor(conditions: Conditions) {
    this.#conditions = conditions;
    this.random = new Prng(conditions.seed);
    this.#delays = new Prng(conditions.seed, 1);
  }

  /**
   * Runs `scenario` in virtual time; what it throws names the seed. From its first step to its last the event loop does not turn. So nothing
   * else in the process meets the virtual clock, runs that are started at once take turns, and a scenario that waits for a real disk or
   * thread fails, where it would have been unrepeatable.
   */
  static async run<T>(conditions: Conditions, scenario: (simulation: Simulation) => Promise<T>): Promise<Simulated<T>> {
    await new Promise((resolve) => setImmediate(resolve));
    const simulation = new Simulation(conditions);
    const restore = simulation.clock.install();
    try {
      const value = await simulation.#drive(scenario(simulation));
      return { value, trace: simulation.#trace.digest('hex') };
    } catch (cause) {
      const what = cause instanceof Error ? cause.message : String(cause);
      throw new Error(`seed ${conditions.seed}, after ${simulation.ms} simulated ms: ${what}`, { cause });
    } finally {
      restore();
    }
  }

  /** Since the run began. */
  get ms(): number {
    return this.clock.now / 1000;
  }

  /** How long it takes this time, microseconds. */
  delay(what: keyof typeof TAKES): number {
    const { stalls } = this.#conditions;
    const stall = stalls !== undefined && this.#delays.chance(1, stalls) ? this.#delays.nextInt(LONGEST_STALL) : 0;
    return stall + this.#delays.between(TAKES[what][0], TAKES[what][1]);
  }

  take(what: keyof typeof TAKES): Promise<void> {
    return this.pass(this.delay(what) / 1000);
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(1000 * ms, resolve));
  }

  /** Something that happened. `more` is for who reads the story. */
  note(what: string, bytes?: Uint8Array, more?: () => string): void {
    const line = `${this.ms.toFixed(3)} ${what}${bytes === undefined ? '' : ` #${crc32(bytes).toString(16)}`}`;
    this.#trace.update(`${line}\n`);
    this.#conditions.story?.(more === undefined ? line : `${line} ${more()}`);
  }

  /** Ends the run, from where a throw would be caught by the code under test. */
  fail(thrown: unknown): void {
    this.#failure ??= { thrown };
  }

  async #drive<T>(scenario: Promise<T>): Promise<T> {
    let isOver = false;
    scenario.then(
      () => (isOver = true),
      (thrown: unknown) => this.fail(thrown),
    );
    for (;;) {
      // Comes when no promise has anything left to do, and before the event loop.
      await new Promise((resolve) => process.nextTick(resolve));
      if (this.#failure !== null) throw this.#failure.thrown;
      if (isOver) return scenario;
      if (this.ms > MOST_MS) throw new Error('it does not end');
      if (!this.clock.tick()) throw new Error('it waits for something that is not simulated');
    }
  }
}
