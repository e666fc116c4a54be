import { codes, errorFrom } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';

/** Logs the failures of work that is retried. A retry that fails in the same way is not logged again. */
export class FailureLog {
  readonly #log: Log;
  readonly #latest = new Map<string | undefined, string>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Runs a task for one container or for the whole engine, and never rejects. */
  async attempt(task: () => Promise<void>, container?: string): Promise<void> {
    try {
      await task();
      this.#latest.delete(container);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (code === codes.notFederationLeader || code === codes.handoverOff) return;
      const fields = { ...(container !== undefined && { container }), code, error: message };
      if (message !== this.#latest.get(container))
        this.#log('error', 'Container handover failed, and will be retried.', fields);
      this.#latest.set(container, message);
    }
  }
}
