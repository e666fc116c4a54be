import type { Outcome } from '@hypersync/interface';

/**
 * Receives the outcome of one request, exactly once. It may be called synchronously or in the middle of a step's
 * effects, so it must not throw or call the driver.
 */
export interface OutcomeListener {
  resolve(outcome: Outcome): void;
}

/** Promise wrapper around {@link OutcomeListener}. Use it only on low-volume paths. */
export function outcomeOf(request: (listener: OutcomeListener) => void): Promise<Outcome> {
  return new Promise((resolve) => request({ resolve }));
}
