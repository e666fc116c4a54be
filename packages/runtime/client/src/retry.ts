/** @file Which errors a client retries, and for how long. */
import { codes, errorFrom, HyperSyncError, isHyperSyncError, systemRandom, type ErrorCode } from '@hypersync/base';
import { backoffDelay, equalJitter } from '@hypersync/base/backoff';
import { isMisconfigured, isStoreRefusal, withDeadline } from '@hypersync/network';
import { abortable, pause } from './abort.ts';
import { asUncertain, mayHaveTakenEffect } from './errors.ts';
import { Outage } from './outage.ts';
import type { CommandOptions } from './store-access.ts';

/** Delay before retrying after a transient error. */
export const RETRY_MS = 50;
/** The delays after a node has refused a call because it is overloaded. */
const OVERLOAD_BACKOFF = { firstMs: 2 * RETRY_MS, maxMs: 2000 };
/** The most that the progress of large messages adds to a call's default timeout. */
const MAX_EXTENSION_MS = 600_000;
/** Errors after which a retry may succeed. */
const TRANSIENT: readonly ErrorCode[] = [
  codes.connectionLost,
  codes.requestTimeout,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.noQuorum,
];
/** Errors of a node that has broken down, which it may have done after it carried out the request. */
const BREAKDOWNS: readonly ErrorCode[] = [
  codes.unexpected,
  codes.invariantBroken,
  codes.pluginViolatedInterface,
  codes.pluginTimeout,
  codes.pluginTerminated,
  codes.storageFailed,
  codes.protocolViolation,
];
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

/** Whether an error is a member's answer to a request, as opposed to a failure to get one. */
export function isRefusal(error: unknown): boolean {
  return !isTransient(error) && !isNodeFailure(error) && !isClosed(error);
}

/** Whether one attempt may have taken effect. Its details can rule out what its code leaves open. */
function leavesDoubt(error: unknown): boolean {
  if (!isHyperSyncError(error)) return false;
  const { code, details } = error;
  if (details['sent'] === true || BREAKDOWNS.includes(code)) return true;
  return mayHaveTakenEffect(error) && code !== codes.connectionLost && details['reason'] !== 'not-accepted';
}

/** Wraps an error, if needed, in a timeout, whose code means that the write may have taken effect. */
export function asIndeterminate(error: HyperSyncError): HyperSyncError {
  if (mayHaveTakenEffect(error)) return error;
  const message = `The cluster did not answer in time. The last error was: ${error.message}`;
  return new HyperSyncError(codes.requestTimeout, message, { cause: error });
}

const noAnswer = (): HyperSyncError => new HyperSyncError(codes.requestTimeout, 'The cluster did not answer in time.');

/** Returns the delay before a retry, which grows while a node is overloaded. The first has the number 0. */
export function retryDelay({ code }: HyperSyncError, retry: number): number {
  if (code !== codes.inFlightLimitReached) return RETRY_MS;
  return equalJitter(backoffDelay(OVERLOAD_BACKOFF, retry), systemRandom);
}

/** Makes one attempt. It gets the retry age: the ms since the first attempt that may have taken effect, or 0. */
type Attempt<T> = (repeats: number) => Promise<T>;

const LATE = Symbol('late');
const late = (): typeof LATE => LATE;

const isAbort = (error: unknown, signal: AbortSignal | undefined): boolean =>
  signal?.aborted === true && error === signal.reason;

/** Returns a copy of an error that says that the request has reached a node. */
export function asSent(error: HyperSyncError, code: ErrorCode = error.code): HyperSyncError {
  const { message, hint, details } = error;
  return new HyperSyncError(code, message, { cause: error, hint, details: { ...details, sent: true } });
}

/** Returns the error of a write of which some attempt may have taken effect, given the error that has ended it. */
function uncertainErrorFor(error: unknown, signal: AbortSignal | undefined): unknown {
  if (isAbort(error, signal) || leavesDoubt(error)) return asUncertain(error);
  if (isClosed(error)) return asSent(errorFrom(error));
  // Unless the store has decided it, a rejected retry does not prove that an earlier attempt had no effect.
  return isStoreRefusal(error) ? error : asIndeterminate(errorFrom(error));
}

/** Retries the calls of one client, and fails over when a node cannot serve them. */
export class Retrier {
  /** The default timeout of a call. */
  readonly timeoutMs: number;
  readonly #leave: ((cause?: HyperSyncError) => void) | null;
  #progressAt = Number.NEGATIVE_INFINITY;

  /** @param leave Moves on to another node. Null if there is none. */
  constructor(timeoutMs: number, leave: ((cause?: HyperSyncError) => void) | null) {
    this.timeoutMs = timeoutMs;
    this.#leave = leave;
  }

  /** Moves on to another node, if there is one. */
  leave(cause?: HyperSyncError): void {
    this.#leave?.(cause);
  }

  /** Restarts the timeouts of the calls that have none of their own, because a large message is on its way. */
  noteProgress(): void {
    this.#progressAt = performance.now();
  }

  /** Returns whether a call that failed with `error` is worth repeating. If its node is to blame, leaves that node. */
  recovers(error: unknown): error is HyperSyncError {
    if (this.#leave === null || !isNodeFailure(error)) return isTransient(error);
    this.leave(error);
    return true;
  }

  /** Like `query`, with a timeout as the only option. */
  run<T>(timeoutMs: number | null = null, call: (repeats: number) => Promise<T>): Promise<T> {
    return this.query({ timeoutMs: timeoutMs ?? undefined }, call);
  }

  /** Retries a request that changes nothing until it succeeds, its timeout expires or its signal aborts. */
  query<T>(options: CommandOptions, attempt: Attempt<T>): Promise<T> {
    return this.#run(options, attempt, false);
  }

  /** Like {@link query}, for a write. Its error says whether any attempt may have taken effect. */
  write<T>(options: CommandOptions, attempt: Attempt<T>): Promise<T> {
    return this.#run(options, attempt, true);
  }

  /** Sends a request that cannot be repeated and may take long, so only a timeout of its own limits it. */
  async once<T>({ timeoutMs, signal }: CommandOptions, send: () => Promise<T>): Promise<T> {
    signal?.throwIfAborted();
    const timedOut = (): Promise<never> => Promise.reject(noAnswer());
    try {
      return await abortable(timeoutMs === undefined ? send() : withDeadline(send(), timeoutMs, timedOut), signal);
    } catch (error) {
      throw isAbort(error, signal) ? asUncertain(error) : error;
    }
  }

  async #run<T>(options: CommandOptions, attempt: Attempt<T>, isWrite: boolean): Promise<T> {
    const { timeoutMs = null, signal } = options;
    const began = performance.now();
    let isInDoubt = false;
    /** When the first attempt was made that the cluster must recognize in a retry. */
    let since: number | null = null;
    let failure: { readonly firstAt: number; readonly outage: Outage; last: HyperSyncError } | null = null;
    try {
      for (let retry = 0; ; retry++) {
        signal?.throwIfAborted();
        const now = performance.now();
        try {
          const answer = abortable(attempt(since === null ? 0 : Math.ceil(now - since)), signal);
          for (let left = this.#deadline(began, timeoutMs) - now; ;) {
            const result = await withDeadline<T | typeof LATE>(answer, left, late);
            if (result !== LATE) {
              failure?.outage.end();
              return result;
            }
            left = this.#deadline(began, timeoutMs) - performance.now();
            if (left <= RETRY_MS) throw failure === null ? noAnswer() : asIndeterminate(failure.last);
          }
        } catch (error) {
          isInDoubt ||= isAbort(error, signal) || leavesDoubt(error);
          // A node finds damage after a write only under total order, where the session alone prevents a second one.
          if (leavesDoubt(error) && errorFrom(error).code !== codes.storageCorrupt) since ??= now;
          const firstAt: number = failure?.firstAt ?? performance.now();
          // The progress of other calls is no reason to repeat a failing one for longer.
          const retryUntil = Math.min(this.#deadline(began, timeoutMs), firstAt + (timeoutMs ?? this.timeoutMs));
          const leftMs = retryUntil - performance.now();
          if (isAbort(error, signal) || leftMs <= RETRY_MS || !this.recovers(error)) throw error;
          failure ??= { firstAt, outage: new Outage(options), last: error };
          failure.last = error;
          failure.outage.noteFailure(error);
          await pause(Math.min(retryDelay(error, retry), Math.max(RETRY_MS, leftMs - RETRY_MS)), signal);
        }
      }
    } catch (error) {
      throw isWrite && isInDoubt ? uncertainErrorFor(error, signal) : error;
    }
  }

  #deadline(began: number, timeoutMs: number | null): number {
    if (timeoutMs !== null) return began + timeoutMs;
    return Math.min(Math.max(began, this.#progressAt), began + MAX_EXTENSION_MS) + this.timeoutMs;
  }
}
