import type { Unreadiness } from './health.ts';

/**
 * For how long, in ms, a node may be unready before something is done. The present reason selects the limit, which
 * applies to the whole outage, even if that began for another reason. The default is forever.
 */
export type Patience = Readonly<Partial<Record<Unreadiness['kind'], number>>>;

/** When a node gives up the calls of its clients, so that they turn to another member. */
export const PATIENCE = {
  /** The client library repeats a call safely and unnoticed, so this need only outlast an election. */
  retriedCall: { stalled: 0, behind: 5000, 'no-quorum': 1500, waiting: 1500, 'not-running': 1500, removed: 1500 },
  /** The client library does not repeat a write of personal data, so this must also outlast a change of epoch. */
  personalWrite: { stalled: 0, behind: 5000, 'no-quorum': 5000, waiting: 5000, 'not-running': 5000, removed: 1500 },
  /** The application sees the failure of any other call. */
  call: { stalled: 0, 'no-quorum': 5000 },
  /** The caller has chosen to wait. */
  waitingCall: { stalled: 0 },
  stream: { stalled: 0, 'no-quorum': 5000, behind: 5000 },
} as const satisfies Record<string, Patience>;

/** Measures for how long a node has not been ready. It counts samples, so a pause of the process adds nothing. */
export class Outage {
  #reason: Unreadiness | null = null;
  #lastedMs = 0;

  record(reason: Unreadiness | null, intervalMs: number): void {
    this.#reason = reason;
    this.#lastedMs = reason === null ? 0 : this.#lastedMs + intervalMs;
  }

  /** Returns the reason if the outage has exhausted this patience, and otherwise null. */
  reasonBeyond(patience: Patience): Unreadiness | null {
    if (this.#reason === null) return null;
    return this.#lastedMs >= (patience[this.#reason.kind] ?? Infinity) ? this.#reason : null;
  }
}
