/**
 * How long commits must stand still to count as stalled. This is just under the shortest default time after which a
 * mechanism gives up on a write.
 */
const PATIENCE_MS = 9000;
/**
 * How long a member counts as stalled. Clients leave such a member, so it may get no write that could show its
 * recovery.
 */
const EXPIRY_MS = 15_000;

/** What a member observes about its commits at one tick. */
export interface CommitSample {
  /** Changes with every decision, and with whatever gives the cluster a fresh start, such as a new leader. */
  readonly position: string;
  readonly hasRequests: boolean;
  /** The number of requests that the mechanism has given up on. */
  readonly abandoned: number;
  /** Whether the wait has a known cause, such as a lost quorum or a transfer. It is asked only during a wait. */
  readonly isExplained: () => boolean;
}

/**
 * Detects that a member cannot commit although nothing else is wrong with it. How long a commit may take depends on the
 * mechanism, so the member counts as stalled only after the mechanism has given up on a request.
 */
export class CommitProgress {
  #last: Pick<CommitSample, 'position' | 'hasRequests' | 'abandoned'> | null = null;
  #now = 0;
  #movedAt = 0;
  #waitingSince = 0;
  #stalledUntil = 0;

  get isStalled(): boolean {
    return this.#now < this.#stalledUntil;
  }

  /** Whether nothing has been decided for long enough that a peer's complaint can be true. */
  get isAtStandstill(): boolean {
    return this.#now - this.#movedAt >= PATIENCE_MS;
  }

  record(now: number, sample: CommitSample): void {
    const last = this.#last;
    this.#last = sample;
    this.#now = now;
    const isWaiting = last?.hasRequests === true || this.isStalled;
    if (sample.position !== last?.position || (isWaiting && sample.isExplained())) {
      this.#movedAt = now;
      this.#waitingSince = now;
      this.#stalledUntil = 0;
    } else if (!isWaiting) {
      this.#waitingSince = now;
    } else if (sample.abandoned > last.abandoned && now - this.#waitingSince >= PATIENCE_MS) {
      this.#stalledUntil = now + EXPIRY_MS;
    }
  }
}
