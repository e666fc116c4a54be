import { errorFrom } from '@hypersync/base';
import type { Log } from '../../protocol/log.ts';
import type { EngineAddress } from './address.ts';
import type { Container } from './container.ts';
import { Engine, PROBE_TIMEOUT_MS } from './engine.ts';
import { LABELS } from './labels.ts';

export interface MonitorOptions {
  readonly address: EngineAddress;
  readonly environment: string;
  readonly checkMs: number;
  readonly timeoutMs: number;
  readonly log: Log;
}

/** The number of failed checks in a row after which the engine counts as unavailable. */
const MAX_MISSED_CHECKS = 2;

/** Checks the engine at intervals, independently of the operations on it. */
export class EngineMonitor {
  readonly #options: MonitorOptions;
  #failure: string | null = 'The engine has not been checked yet.';
  #missedChecks = MAX_MISSED_CHECKS;
  #containers: readonly Container[] = [];
  #listedAt = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: MonitorOptions) {
    this.#options = options;
  }

  /** Why the latest check failed, or null. */
  get failure(): string | null {
    return this.#failure;
  }

  get isAvailable(): boolean {
    return this.#missedChecks < MAX_MISSED_CHECKS;
  }

  /** The environment's containers at the latest check that succeeded. */
  get containers(): readonly Container[] {
    return this.#containers;
  }

  /** Checks now and then at every interval, and calls `onChecked` each time. Resolves after the first check. */
  async watch(onChecked: () => void): Promise<void> {
    if (!(await this.check())) this.#missedChecks++;
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.watch(onChecked), this.#options.checkMs);
    onChecked();
  }

  /**
   * Lists the containers, records the list or the failure, and returns whether the engine has answered. Asking for the
   * engine's version is not enough, because an engine that hangs may still report its version.
   */
  async check(): Promise<boolean> {
    const { address, environment, timeoutMs, log } = this.#options;
    try {
      const engine = await Engine.connect(address, Math.min(timeoutMs, PROBE_TIMEOUT_MS));
      const askedAt = performance.now();
      const containers = await engine.containers({ [LABELS.environment]: environment });
      if (askedAt > this.#listedAt) {
        this.#listedAt = askedAt;
        this.#containers = containers;
      }
      if (this.#failure !== null)
        log('info', 'Container handover is on.', { engine: address.url, apiVersion: engine.apiVersion });
      this.#failure = null;
      this.#missedChecks = 0;
      return true;
    } catch (thrown) {
      const { message: reason } = errorFrom(thrown);
      if (reason !== this.#failure && !this.#isClosed) log('warn', 'Container handover is off.', { reason });
      this.#failure = reason;
      return false;
    }
  }

  /** Connects to the engine. The API version is negotiated each time, because the engine may have been replaced. */
  connect(): Promise<Engine> {
    return Engine.connect(this.#options.address, this.#options.timeoutMs);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
