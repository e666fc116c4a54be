/** @file Which errors a client retries, and what they say about a write. */
import { codes, HyperSyncError, isHyperSyncError, systemRandom, type ErrorCode } from '@hypersync/base';
import { backoffDelay, equalJitter } from '@hypersync/base/backoff';
import { isMisconfigured, isStoreRefusal, withDeadline } from '@hypersync/network';

/** Delay before retrying after a transient error. */
export const RETRY_MS = 50;
/** The delays after a node has refused a call because it is overloaded. */
const OVERLOAD_BACKOFF = { firstMs: 2 * RETRY_MS, maxMs: 2000 };
/** The most that the progress of large messages adds to a call's default timeout. */
const MAX_EXTENSION_MS = 600_000;
/**
 * Errors from a node that accepted the operation but has no result. As after a lost connection, the write may have
 * taken effect.
 */
const UNCERTAIN: readonly ErrorCode[] = [
  codes.requestTimeout,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.noQuorum,
];
/** Errors after which a retry may succeed. */
const TRANSIENT: readonly ErrorCode[] = [codes.connectionLost, ...UNCERTAIN];
/** Errors that are documented to mean that a write may have taken effect. */
const INDETERMINATE = [...TRANSIENT, codes.writeOutcomeUnknown, codes.repliesDisagree];
const NODE_FAILURES: readonly ErrorCode[] = [codes.noQuorum, codes.nodeNotInCluster, codes.storageCorrupt];

/**
 * Whether the error is specific to this node (not ready, removed, or corrupt storage), so that another node may
 * succeed.
 */
export function isNodeFailure(error: unknown): error is HyperSyncError {
  return isHyperSyncError(error) && NODE_FAILURES.includes(error.code);
}

/** Whether a call failed because its client was closed. */
export function isClosed(error: unknown): boolean {
  return isHyperSyncError(error) && error.details['closed'] === true;
}

/** Whether the same call may succeed later. */
export function isTransient(error: unknown): error is HyperSyncError {
  if (!isHyperSyncError(error) || isClosed(error) || isStoreRefusal(error) || isMisconfigured(error)) return false;
  return error.details['retryable'] === true || TRANSIENT.includes(error.code);
}

function mayHaveTakenEffect({ code, details }: HyperSyncError): boolean {
  return details['sent'] === true || (UNCERTAIN.includes(code) && details['reason'] !== 'not-accepted');
}

/** Wraps an error, if needed, in one whose code means that the write may have taken effect. */
export function asIndeterminate(error: HyperSyncError): HyperSyncError {
  if (INDETERMINATE.includes(error.code)) return error;
  const message = `The cluster did not answer in time. The last error was: ${error.message}`;
  return new HyperSyncError(codes.requestTimeout, message, { cause: error });
}

/** Returns the delay before a retry, which grows while a node is overloaded. The first has the number 0. */
export function retryDelay({ code }: HyperSyncError, retry: number): number {
  if (code !== codes.inFlightLimitReached) return RETRY_MS;
  return equalJitter(backoffDelay(OVERLOAD_BACKOFF, retry), systemRandom);
}

const LATE = Symbol('late');
const late = (): typeof LATE => LATE;

/** Retries the calls of one client, and fails over when a node cannot serve them. */
export class Retrier {
  /** The default timeout of a call. */
  readonly timeoutMs: number;
  readonly #leave: (() => void) | null;
  #progressAt = Number.NEGATIVE_INFINITY;

  /** @param leave Moves on to another node. Null if there is none. */
  constructor(timeoutMs: number, leave: (() => void) | null) {
    this.timeoutMs = timeoutMs;
    this.#leave = leave;
  }

  /** Moves on to another node, if there is one. */
  leave(): void {
    this.#leave?.();
  }

  /** Restarts the timeouts of the calls that have none of their own, because a large message is on its way. */
  noteProgress(): void {
    this.#progressAt = performance.now();
  }

  /** Returns whether a call that failed with `error` is worth repeating. If its node is to blame, leaves that node. */
  recovers(error: unknown): error is HyperSyncError {
    if (this.#leave === null || !isNodeFailure(error)) return isTransient(error);
    this.#leave();
    return true;
  }

  /**
   * Retries `call` until it succeeds or the timeout expires. `call` receives the retry age: the ms since the first
   * attempt that may have taken effect, or 0 if there was none.
   */
  async run<T>(timeoutMs: number | null = null, call: (repeats: number) => Promise<T>): Promise<T> {
    const began = performance.now();
    let since: number | null = null;
    let failedAt: number | null = null;
    let reason: HyperSyncError | null = null;
    // Created lazily, because capturing a stack trace costs more than a request.
    const timedOut = (): Promise<never> =>
      Promise.reject(reason ?? new HyperSyncError(codes.requestTimeout, 'The cluster did not answer in time.'));
    for (let retry = 0; ; retry++) {
      const now = performance.now();
      try {
        const answer = call(since === null ? 0 : Math.ceil(now - since));
        for (let left = this.#deadline(began, timeoutMs) - now; ;) {
          const result = await withDeadline<T | typeof LATE>(answer, left, late);
          if (result !== LATE) return result;
          left = this.#deadline(began, timeoutMs) - performance.now();
          if (left <= RETRY_MS) return await timedOut();
        }
      } catch (error) {
        failedAt ??= performance.now();
        // The progress of other calls is no reason to repeat a failing one for longer.
        const retryUntil = Math.min(this.#deadline(began, timeoutMs), failedAt + (timeoutMs ?? this.timeoutMs));
        if (retryUntil - performance.now() <= RETRY_MS || !this.recovers(error)) throw error;
        reason = asIndeterminate(error);
        if (mayHaveTakenEffect(error)) since ??= now;
        const latestMs = Math.max(RETRY_MS, retryUntil - performance.now() - RETRY_MS);
        const delayMs = Math.min(retryDelay(error, retry), latestMs);
        await new Promise((resolve) => setTimeout(resolve, delayMs));
      }
    }
  }

  #deadline(began: number, timeoutMs: number | null): number {
    if (timeoutMs !== null) return began + timeoutMs;
    return Math.min(Math.max(began, this.#progressAt), began + MAX_EXTENSION_MS) + this.timeoutMs;
  }
}
