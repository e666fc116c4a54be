import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelay } from '@hypersync/base/backoff';
import type { GuardedResult, Log, Promotion } from '@hypersync/federation';
import { exitStatus } from '../../exit-status.ts';
import type { RunOptions } from './run-options.ts';

/** The longest backoff, unless the first delay is longer. */
const MAX_DELAY_MS = 30_000;
/** A command that has run for this long starts a new count of failures. */
const STABLE_MS = 60_000;
const START_INTERVAL_MS = 1000;

interface Leadership extends Promotion {
  readonly runCommand: () => Promise<GuardedResult>;
  readonly resign: () => void;
}

/** Applies the restart policy. The backoff continues across leaderships, because an agent may succeed itself. */
export class RunLoop {
  readonly #options: RunOptions;
  readonly #log: Log;
  #failures = 0;
  /** By `performance.now()`. */
  #nextStart = 0;

  constructor(options: RunOptions, log: Log) {
    this.#options = options;
    this.#log = log;
  }

  /** Returns the command's exit status if it is not to run again, and undefined if the leadership ends first. */
  async lead(leadership: Leadership): Promise<number | undefined> {
    const { signal } = leadership;
    try {
      for (;;) {
        await sleep(Math.max(0, this.#nextStart - performance.now()), undefined, { signal });
        signal.throwIfAborted();
        const status = await this.#runOnce(leadership);
        const { restart } = this.#options;
        if (restart === 'no' || (restart === 'on-failure' && status === 0)) return status;
        signal.throwIfAborted();
        this.#scheduleRestart(leadership);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
      this.#log('info', 'The command stays stopped until this agent leads again.');
      return undefined;
    }
  }

  async #runOnce({ fencingToken, runCommand }: Leadership): Promise<number> {
    this.#log('info', 'Starting the command.', { fencingToken });
    const startedAt = performance.now();
    // This paces an agent that is promoted again at once whenever the guard has stopped its command.
    this.#nextStart = startedAt + Math.min(this.#options.restartDelayMs, START_INTERVAL_MS);
    const result = await runCommand().finally(() => {
      if (performance.now() - startedAt >= STABLE_MS) this.#failures = 0;
    });
    const status = exitStatus(result);
    this.#failures = status === 0 ? 0 : this.#failures + 1;
    this.#log(status === 0 ? 'info' : 'warn', 'The command has ended.', { status, signal: result.signal });
    return status;
  }

  #scheduleRestart({ resign }: Leadership): void {
    const { restartDelayMs, maxRestarts } = this.#options;
    const failures = this.#failures;
    // A delay of 0 would never grow.
    const backoff = { firstMs: Math.max(1, restartDelayMs), maxMs: Math.max(MAX_DELAY_MS, restartDelayMs) };
    const delayMs = backoffDelay(backoff, Math.max(0, failures - 1));
    this.#nextStart = performance.now() + delayMs;
    if (failures > maxRestarts) {
      this.#log('error', 'The command keeps failing, so this agent resigns.', { failures });
      resign();
    } else {
      this.#log('info', 'The command will be restarted.', { delayMs });
    }
  }
}
