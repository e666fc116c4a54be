import { messageOf } from './https.ts';
import type { Facts, Step } from './plan.ts';

const RETRY_MS = 3000;
/** After this many failures in a row, a refusal is unlikely to end by itself, so it is retried less often. */
const LASTING_FAILURES = 5;
const LASTING_RETRY_MS = 120_000;

/** Runs one change of the members at a time, in the background, because a new member may take long to catch up. */
export class MemberChange {
  #running: Step | null = null;
  #failure: { readonly message: string; readonly at: number; readonly count: number } | null = null;

  get running(): Step | null {
    return this.#running;
  }

  get refusal(): Facts['refusal'] {
    if (this.#failure === null) return null;
    const { message, at, count } = this.#failure;
    const isLasting = count >= LASTING_FAILURES;
    return performance.now() - at < (isLasting ? LASTING_RETRY_MS : RETRY_MS) ? { message, isLasting } : null;
  }

  async run(step: Step, change: () => Promise<void>): Promise<void> {
    this.#running = step;
    try {
      await change();
      this.#failure = null;
    } catch (thrown) {
      this.#failure = { message: messageOf(thrown), at: performance.now(), count: (this.#failure?.count ?? 0) + 1 };
    } finally {
      this.#running = null;
    }
  }

  /** Allows an immediate retry. Call it when the cause of a refusal may be gone. */
  reset(): void {
    this.#failure = null;
  }
}
