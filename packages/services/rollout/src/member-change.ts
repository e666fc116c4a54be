import { messageOf } from './https.ts';
import type { Failure, Step } from './plan.ts';

const RETRY_MS = 3000;
/** After this many failures in a row, a refusal is unlikely to end by itself, so it is retried less often. */
const LASTING_FAILURES = 5;
const LASTING_RETRY_MS = 120_000;

/** The cluster's answer that a migration cannot start. */
export class Refusal extends Error {
  /** An `unfit` migration may become possible with other pods or members, such as those of another tier. */
  readonly kind: 'unfit' | 'needs-consent';

  constructor(kind: Refusal['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Runs one change of the cluster at a time, in the background, because a new member may take long to catch up. */
export class MemberChange {
  #running: Step | null = null;
  #failure: { readonly thrown: unknown; readonly at: number; readonly count: number } | null = null;

  get running(): Step | null {
    return this.#running;
  }

  /** Null once the change may be tried again. */
  get refusal(): Failure | null {
    if (this.#failure === null) return null;
    const { thrown, at, count } = this.#failure;
    const kind = thrown instanceof Refusal ? thrown.kind : null;
    const isLasting = count >= LASTING_FAILURES || kind === 'needs-consent';
    if (performance.now() - at >= (isLasting ? LASTING_RETRY_MS : RETRY_MS)) return null;
    return { message: messageOf(thrown), isLasting, isUnfit: kind === 'unfit' };
  }

  async run(step: Step, change: () => Promise<void>): Promise<void> {
    this.#running = step;
    try {
      await change();
      this.#failure = null;
    } catch (thrown) {
      this.#failure = { thrown, at: performance.now(), count: (this.#failure?.count ?? 0) + 1 };
    } finally {
      this.#running = null;
    }
  }

  /** Allows an immediate retry. Call it when the cause of a refusal may be gone. */
  reset(): void {
    this.#failure = null;
  }
}
