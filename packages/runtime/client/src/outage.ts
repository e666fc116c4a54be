import type { HyperSyncError } from '@hypersync/base';
import type { CommandOptions } from './store-access.ts';

/**
 * Tells the caller of a request or watch when an outage begins, and when it ends. The listeners run on their own, like
 * those of an event, so that an exception in one cannot be taken for the outcome of a write.
 */
export class Outage {
  readonly #listener: Pick<CommandOptions, 'onOutage' | 'onRecovery'>;
  #state: 'none' | 'failing-over' | 'reported' = 'none';

  constructor(listener: Pick<CommandOptions, 'onOutage' | 'onRecovery'>) {
    this.#listener = listener;
  }

  /** Notes a failed attempt. A single one is no outage, because another node may take over. */
  noteFailure(error: HyperSyncError): void {
    if (this.#state === 'none') this.#state = 'failing-over';
    else this.begin(error);
  }

  /** Reports the outage, unless that has been done. */
  begin(error: HyperSyncError): void {
    if (this.#state === 'reported') return;
    this.#state = 'reported';
    queueMicrotask(() => this.#listener.onOutage?.(error));
  }

  /** Notes that a node has answered. */
  end(): void {
    const wasReported = this.#state === 'reported';
    this.#state = 'none';
    if (wasReported) queueMicrotask(() => this.#listener.onRecovery?.());
  }
}
