import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { kindOf } from '@hypersync/base/options';
import { invalidArgument } from './arguments/complaints.ts';
import { checkCallOptions } from './arguments/options.ts';
import { isClosed } from './retry.ts';
import type { CommandOptions, StoreAccess } from './store-access.ts';

const RENEWALS_PER_TTL = 4;
/** The part of the TTL that is given up, to allow for clocks that run at different rates and for work to stop. */
export const LEASE_MARGIN = 0.1;

/** When a request was sent, by both clocks. */
export interface SendTime {
  /** When the confirmed request was first sent, by `performance.now()`. No node starts the TTL before then. */
  readonly sentAt: number;
  /** The same moment by `Date.now()`. */
  readonly sentAtWall: number;
}

/** Returns the send time of a request that is sent now. */
export const sentNow = (): SendTime => ({ sentAt: performance.now(), sentAtWall: Date.now() });

/** A lease as the cluster has confirmed it. */
export interface Renewal extends SendTime {
  readonly id: number;
  readonly ttlSeconds: number;
}

/** The requests that maintain a lease. Both throw HS-2403 if it has ended. */
export interface LeaseRequests {
  renew(options: CommandOptions): Promise<unknown>;
  revoke(options: CommandOptions): Promise<unknown>;
}

/** A lease, or its ID. */
export type LeaseReference = number | { readonly id: number };

/** Throws HS-2406 for an object that is not a lease, such as a lock or a promise. */
export function leaseIdOf(lease: LeaseReference): number {
  if (typeof lease !== 'object') return lease;
  if (typeof lease?.id === 'number') return lease.id;
  const hint = 'Pass a lease that you have awaited, its ID, or the lease property of a lock.';
  throw invalidArgument(`The lease cannot be ${kindOf(lease)}.`, hint);
}

/**
 * Waits for the revocation at the end of an `await using` block. A failure is only a warning, because the
 * lease expires anyway, and an exception would hide that of the block.
 */
export async function disposeWith(revocation: Promise<void>, what: string): Promise<void> {
  await revocation.catch((thrown: unknown) => {
    // A program that has closed its client has chosen to let its leases expire.
    if (isClosed(thrown)) return;
    const { code, message } = errorFrom(thrown);
    process.emitWarning(`${what}, so it ends after its TTL. ${code}: ${message}`, 'HyperSyncWarning');
  });
}

/** An error handler that ignores HS-2403, for a lease that has already ended, and rethrows anything else. */
export function ignoreMissingLease(error: unknown): void {
  if (errorFrom(error).code !== codes.leaseNotFound) throw error;
}

/**
 * A lease that this client keeps alive. It counts as lost if no renewal sent in the last nine tenths of its TTL has
 * been confirmed, which is before the cluster can expire it. Renewals overlap, so a slow one does not delay the next.
 */
export class Lease implements AsyncDisposable {
  readonly id: number;
  readonly ttlSeconds: number;
  readonly #ended = new AbortController();
  #requests: LeaseRequests;
  #validUntil: number;
  #validUntilWall: number;
  #renewAt: number;
  #timer: NodeJS.Timeout | undefined;
  #lastError: HyperSyncError | undefined;

  /** @internal */
  constructor(store: StoreAccess, { id, ttlSeconds, sentAt, sentAtWall }: Renewal) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.#requests = {
      renew: (options) => store.execute({ type: 'keep-alive', lease: id }, options),
      revoke: (options) => store.execute({ type: 'revoke', lease: id }, options),
    };
    this.#validUntil = sentAt + this.#validMs;
    this.#validUntilWall = sentAtWall + this.#validMs;
    this.#renewAt = sentAt + this.#intervalMs;
    this.#tick();
  }

  /** Aborts when the lease is lost, stopped or revoked, or its client is closed. The reason is an HS-2403 error. */
  get signal(): AbortSignal {
    // The timer may be late, as after a long synchronous task.
    this.#checkDeadline();
    return this.#ended.signal;
  }

  /**
   * How much longer the lease is valid without a renewal, in ms; 0 once it has ended. Unlike `signal`, it also consults
   * the wall clock, because the monotonic clock stops while the machine is suspended. A step of the wall clock can
   * shorten the result until the next renewal, but cannot extend it.
   */
  get remainingMs(): number {
    if (this.signal.aborted) return 0;
    return Math.max(0, Math.min(this.#validUntil - performance.now(), this.#validUntilWall - Date.now()));
  }

  /** Stops renewing the lease, and leaves it to expire. */
  stop(): void {
    this.#end('stopped', 'is no longer kept alive');
  }

  /** Ends the lease now and deletes its keys. It is not an error if the lease has already ended. */
  async revoke(options: CommandOptions = {}): Promise<void> {
    const request = checkCallOptions('lease.revoke', options);
    this.#end('revoked', 'was revoked');
    await this.#requests.revoke(request).catch(ignoreMissingLease);
  }

  /** @internal Goes on with other requests, of which one has been confirmed. Other renewals no longer count. */
  continueWith(requests: LeaseRequests, { sentAt, sentAtWall }: SendTime): void {
    this.#requests = requests;
    this.#validUntil = sentAt + this.#validMs;
    this.#validUntilWall = sentAtWall + this.#validMs;
    this.#renewAt = sentAt + this.#intervalMs;
    clearTimeout(this.#timer);
    this.#tick();
  }

  /** @internal Ends the lease if either clock says that its time is over. */
  endIfOverdue(): void {
    if (this.remainingMs === 0) this.#end('not-renewed', 'could not be renewed in time');
  }

  /** Revokes the lease. If that fails, it emits a process warning instead of throwing. */
  [Symbol.asyncDispose](): Promise<void> {
    return disposeWith(this.revoke(), `Lease ${this.id} could not be revoked`);
  }

  get #validMs(): number {
    return this.ttlSeconds * 1000 * (1 - LEASE_MARGIN);
  }

  get #intervalMs(): number {
    return (this.ttlSeconds * 1000) / RENEWALS_PER_TTL;
  }

  #tick(): void {
    if (this.signal.aborted) return;
    const now = performance.now();
    if (now >= this.#renewAt) {
      this.#renewAt = now + this.#intervalMs;
      void this.#renew(now);
    }
    const delay = Math.ceil(Math.min(this.#renewAt, this.#validUntil) - now);
    // While the client is open, its connection keeps the process running.
    this.#timer = setTimeout(() => this.#tick(), Math.min(delay, MAX_TIMER_MS)).unref();
  }

  async #renew(sentAt: number): Promise<void> {
    const sentAtWall = Date.now();
    const requests = this.#requests;
    try {
      const timeoutMs = Math.min(this.#validMs, MAX_TIMER_MS / 2);
      await requests.renew({ timeoutMs });
      if (requests === this.#requests && sentAt + this.#validMs > this.#validUntil) {
        this.#validUntil = sentAt + this.#validMs;
        this.#validUntilWall = sentAtWall + this.#validMs;
      }
      this.#lastError = undefined;
    } catch (error) {
      this.#lastError = errorFrom(error);
      if (this.#lastError.code === codes.leaseNotFound) this.#end('lease-missing', 'has expired or was revoked');
    }
  }

  #checkDeadline(): void {
    if (performance.now() >= this.#validUntil) this.#end('not-renewed', 'could not be renewed in time');
  }

  #end(reason: string, what: string): void {
    if (this.#ended.signal.aborted) return;
    clearTimeout(this.#timer);
    const options = { details: { reason, lease: this.id }, cause: this.#lastError };
    this.#ended.abort(new HyperSyncError(codes.leaseNotFound, `Lease ${this.id} ${what}.`, options));
  }
}
