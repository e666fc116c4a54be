import { setTimeout as pause } from 'node:timers/promises';
import type { Prng } from '@hypersync/consensus-kit';
import { isUnavailable } from './failures.ts';

interface Usable {
  readonly name: string;
  use?(): Promise<void>;
}

/** With two, requests go on while one of them waits for a member that is out of service. */
const LOOPS = 2;
/** The pauses of a loop grow during an event, because more load would only take CPU time from it. */
const PAUSE_MS = { first: 250, longest: 8000 };

/** Uses the features in the background, so that events meet requests in progress. */
export class Workload {
  /** Whether a request may fail as unavailable. Any other failure ends the run. */
  mayBeInterrupted = false;
  readonly #features: readonly Usable[];
  readonly #random: Prng;
  #running: AbortController | null = null;
  #loops: readonly Promise<void>[] = [];
  #failure: Error | null = null;

  constructor(features: readonly Usable[], random: Prng) {
    this.#features = features.filter(({ use }) => use !== undefined);
    this.#random = random;
  }

  resume(): void {
    if (this.#running !== null) return;
    this.#running = new AbortController();
    const { signal } = this.#running;
    this.#loops = Array.from({ length: LOOPS }, () => this.#loop(signal));
  }

  /** Waits for the requests in progress, and throws the first failure that was not allowed. */
  async pause(): Promise<void> {
    this.abandon();
    await Promise.all(this.#loops);
    if (this.#failure !== null) throw this.#failure;
  }

  /** Starts no further request. */
  abandon(): void {
    this.#running?.abort();
    this.#running = null;
  }

  async #loop(signal: AbortSignal): Promise<void> {
    for (let longest = PAUSE_MS.first; ; longest = Math.min(2 * longest, PAUSE_MS.longest)) {
      // The pause rejects only when the signal aborts.
      await pause(this.#random.nextInt(longest), null, { signal }).catch(() => {});
      if (signal.aborted) return;
      const feature = this.#random.pick(this.#features);
      try {
        await feature.use?.();
      } catch (cause) {
        if (this.mayBeInterrupted && isUnavailable(cause)) continue;
        const at = new Date().toISOString();
        this.#failure ??= new Error(`The feature "${feature.name}" failed during the event, at ${at}.`, { cause });
      }
    }
  }
}
