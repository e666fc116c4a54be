import crypto, { createHash } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { setImmediate as nextTurn, setTimeout as afterRealMs } from 'node:timers';
import { crc32 } from 'node:zlib';
import { Prng } from '@hypersync/consensus-kit';
import { replace, VirtualClock } from './virtual-clock.ts';

/** Minimum and maximum delays in microseconds, modeled on a local network, an SSD and a worker thread. */
const TAKES = {
  message: [50, 500],
  disk: [100, 2000],
  signature: [50, 300],
  call: [5, 100],
  start: [1000, 20_000],
} as const;
const LONGEST_STALL = 200_000;
/** Limit on simulated time. A test's own timeout cannot fire during a run. */
const MAX_MS = 3_600_000;

/** With `realIo`, the event loop turns before the clock moves further than this, in microseconds. */
const IO_INTERVAL = 1000;
/** HTTP/2 takes this many turns of the event loop to pass on what it was given. */
const IO_TURNS = 3;
/** After this many turns, a wait for a file leaves the core to others. */
const BUSY_TURNS = 50;
/** The limit on one wait for files, in real seconds. */
const MAX_IO_SECONDS = 120;
const FILE_REQUESTS = new Set(['FSReqCallback', 'FSReqPromise', 'CloseReq']);

export interface Conditions {
  readonly seed: number;
  /** One in this many delays is up to 200 ms longer. By default none is. */
  readonly stalls?: number;
  /** Receives the execution trace, line by line. */
  readonly story?: ((line: string) => void) | undefined;
  /**
   * Lets the scenario use real files, dynamic imports, intervals and `node:timers/promises`. The event loop then turns
   * during the run, and virtual time stands still while a request for a file is pending.
   */
  readonly realIo?: true;
  /** Makes intervals virtual without `realIo`, for a part of the client library that runs without sockets. */
  readonly intervals?: true;
}

export interface Simulated<T> {
  readonly value: T;
  /** A digest of all events and their times. */
  readonly trace: string;
}

/** What all nodes of a run have done together. */
export interface Work {
  messages: number;
  bytes: number;
  syncs: number;
  pluginCalls: number;
  /** The timers and immediates that have fired. */
  timers: number;
}

/** The virtual time and the randomness of one run. */
export class Simulation {
  /** Resolves when the run that has the process's clock ends. */
  static #current: Promise<void> | null = null;
  /** Randomness for the scenario's own choices. */
  readonly random: Prng;
  readonly work: Work = { messages: 0, bytes: 0, syncs: 0, pluginCalls: 0, timers: 0 };
  readonly clock = new VirtualClock(() => this.work.timers++);
  readonly #conditions: Conditions;
  readonly #delays: Prng;
  readonly #trace = createHash('sha256');
  /** The end of the trace. Hashing it line by line would take longer. */
  #unhashed = '';
  #failure: { readonly thrown: unknown } | null = null;

  private constructor(conditions: Conditions) {
    this.#conditions = conditions;
    this.random = new Prng(conditions.seed);
    this.#delays = new Prng(conditions.seed, 1);
  }

  /**
   * Runs a scenario in virtual time; errors name the seed. Concurrent runs take turns. Without `realIo`, the event loop
   * does not turn during a run. So nothing else in the process sees the virtual clock, and a scenario that waits for a
   * real disk or thread fails instead of being unrepeatable.
   */
  static async run<T>(conditions: Conditions, scenario: (simulation: Simulation) => Promise<T>): Promise<Simulated<T>> {
    await new Promise((resolve) => nextTurn(resolve));
    while (Simulation.#current !== null) await Simulation.#current;
    const ended = Promise.withResolvers<void>();
    Simulation.#current = ended.promise;

    const simulation = new Simulation(conditions);
    const restore = simulation.clock.install();
    const restoreMore = conditions.realIo ? simulation.clock.installForServices() : seedIds(conditions.seed);
    const restoreIntervals = conditions.intervals && simulation.clock.installForServices();
    try {
      const value = await simulation.#drive(scenario(simulation));
      return { value, trace: simulation.#trace.update(simulation.#unhashed).digest('hex') };
    } catch (cause) {
      const what = cause instanceof Error ? cause.message : String(cause);
      throw new Error(`seed ${conditions.seed}, after ${simulation.ms} simulated ms: ${what}`, { cause });
    } finally {
      restoreIntervals?.();
      restoreMore();
      restore();
      Simulation.#current = null;
      nextTurn(ended.resolve);
    }
  }

  /** Simulated ms since the run began. */
  get ms(): number {
    return this.clock.now / 1000;
  }

  /** Draws a delay, in microseconds. */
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

  /** Adds a line to the trace. `more` adds detail that is printed but not hashed. */
  note(what: string, bytes?: Uint8Array, more?: () => string): void {
    const line = `${this.ms.toFixed(3)} ${what}${bytes === undefined ? '' : ` #${crc32(bytes).toString(16)}`}`;
    this.#unhashed += `${line}\n`;
    if (this.#unhashed.length > 16_384) {
      this.#trace.update(this.#unhashed);
      this.#unhashed = '';
    }
    this.#conditions.story?.(more === undefined ? line : `${line} ${more()}`);
  }

  /** Fails the run. Use it where the code under test would catch an exception. */
  fail(thrown: unknown): void {
    this.#failure ??= { thrown };
  }

  async #drive<T>(scenario: Promise<T>): Promise<T> {
    let isOver = false;
    scenario.then(
      () => (isOver = true),
      (thrown: unknown) => this.fail(thrown),
    );
    let nextIo = this.#conditions.realIo ? 0 : Infinity;
    for (;;) {
      // Resumes after all pending promise jobs and before the event loop turns.
      await new Promise((resolve) => process.nextTick(resolve));
      if (this.clock.next > nextIo) {
        await completeIo();
        nextIo = Math.min(this.clock.next, 1000 * MAX_MS) + IO_INTERVAL;
      }
      if (this.#failure !== null) throw this.#failure.thrown;
      if (isOver) return scenario;
      if (this.ms > MAX_MS) throw new Error('it does not end');
      if (!this.clock.tick()) throw new Error('it waits for something that is not simulated');
    }
  }
}

/** Derives the IDs that nodes take from `node:crypto` from the seed, until the returned function is called. */
function seedIds(seed: number): () => void {
  const random = new Prng(seed, 4);
  const next = (): number => random.nextInt(2 ** 30);
  const undo = [
    replace(crypto, 'randomInt', (one: number, end?: number) =>
      end === undefined ? next() % one : one + (next() % (end - one)),
    ),
    replace(crypto, 'randomUUID', () => `00000000-0000-4000-8000-${String(next()).padStart(12, '0')}`),
  ];
  syncBuiltinESMExports();
  return () => {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  };
}

/** Turns the event loop until no request for a file has been pending for a few turns. */
async function completeIo(): Promise<void> {
  const limit = process.uptime() + MAX_IO_SECONDS;
  for (let turns = 0, idleTurns = 0; idleTurns < IO_TURNS; turns++) {
    const isBusy = process.getActiveResourcesInfo().some((kind) => FILE_REQUESTS.has(kind));
    idleTurns = isBusy ? 0 : idleTurns + 1;
    if (process.uptime() > limit) throw new Error('it waits for a file that does not answer');
    await new Promise((resolve) => (isBusy && turns > BUSY_TURNS ? afterRealMs(resolve, 1) : nextTurn(resolve)));
  }
}
