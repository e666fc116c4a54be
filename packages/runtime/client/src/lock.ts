import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { type OptionRules } from '@hypersync/base/options';
import type { ClaimRequest, ClaimResult, Comparison } from '@hypersync/kv-model';
import { withDeadline } from '@hypersync/network';
import { abortable, anySignal, pause } from './abort.ts';
import { checkCallOptions } from './arguments/options.ts';
import type { KeyValueStore } from './key-value-store.ts';
import { keyBytes, type Entry } from './keys.ts';
import { disposeWith, sentNow, type Lease, type SendTime } from './lease.ts';
import { Leases } from './leases.ts';
import type { LockClaim } from './lock-claim.ts';
import { persist, type LockQueue } from './lock-queue.ts';
import type { CommandOptions } from './store-access.ts';
import { compare, op } from './transaction.ts';
import { bytesOf, type Writable } from './value.ts';

const onLeaveFailed = bestEffortErrorHandler('Leaving the queue of a lock');

/** The options of `Client.lock` and `Election.campaign`. */
export interface LockOptions {
  /** How long the lock outlives a holder that has died, in seconds. @default 60 */
  readonly ttlSeconds?: number | undefined;
  /**
   * Limits the wait, which then leaves the queue and fails with HS-2017. Until then, a contender that loses its lease
   * in an outage joins the queue again. Without it, the wait has no limit, but such an outage ends it with HS-2403.
   */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait, which leaves the queue and throws the signal's reason. It has no effect on a lock that is held. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called when this contender is first in the queue, but must wait for a former holder that may still be acting. It
   * gets the expected wait in ms, and the lease whose revocation with `holderStopped` would end the wait.
   */
  readonly onDelay?: ((ms: number, lease: number) => void) | undefined;
}

/** The parts of a client that a lock uses. */
export interface LockDeps {
  readonly kv: KeyValueStore;
  readonly leases: Leases;
  readonly queue: LockQueue;
  /** The leases whose keys are in a queue although nobody acts under them. `Client.close` ends them. */
  readonly idleLeases: Set<number>;
}

/** Leaves time for the grant and the first renewal under proof-of-stake, where each can take more than 10 s. */
const DEFAULT_TTL_SECONDS = 60;
/** How long a caller is kept waiting while its contender leaves the queue. */
export const LEAVE_TIMEOUT_MS = 2000;
/** The pause between requests for a claim that a former holder has. It doubles from the first value to the second. */
const MIN_CLAIM_PAUSE_MS = 25;
const MAX_CLAIM_PAUSE_MS = 400;

/** How a contender has fared. A `restored` key comes from a backup, and needs a new fencing token. */
type Outcome = 'held' | 'busy' | 'restored';

/** The store checks the TTL. */
export const ACQUIRE: OptionRules<LockOptions> = {
  ttlSeconds: 'any',
  timeoutMs: 'positive?',
  signal: 'signal?',
  onDelay: 'function?',
};

/** A lock that this client has acquired. */
export class Lock implements AsyncDisposable {
  /** The key that stands for this holder. */
  readonly key: string;
  /** The create revision of the key. Every later holder has a greater token. */
  readonly fencingToken: number;
  /** The lease of the lock. Keys that are attached to it are deleted when the lock ends. */
  readonly lease: Lease;
  readonly #deps: LockDeps;
  readonly #claim: LockClaim;
  readonly #lost = new AbortController();

  private constructor(deps: LockDeps, lease: Lease, claim: LockClaim, fencingToken: number) {
    this.#claim = claim;
    this.#deps = deps;
    this.key = deps.queue.keyFor(lease.id);
    this.lease = lease;
    this.fencingToken = fencingToken;
    lease.signal.addEventListener('abort', () => this.#lost.abort(lease.signal.reason), { once: true });
  }

  /** @internal Joins the queue with `value`, and resolves at its head once no former holder can be acting. */
  static async acquire(deps: LockDeps, value: Writable, options: LockOptions): Promise<Lock> {
    return (await Lock.#contendInTime(deps, value, options, { waits: true }))!;
  }

  /** @internal Like `acquire`, but leaves the queue and returns undefined where that would wait for another client. */
  static tryAcquire(deps: LockDeps, value: Writable, options: LockOptions): Promise<Lock | undefined> {
    return Lock.#contendInTime(deps, value, options, { waits: false });
  }

  static async #contendInTime(
    deps: LockDeps,
    value: Writable,
    options: LockOptions,
    { waits }: { readonly waits: boolean },
  ): Promise<Lock | undefined> {
    const { timeoutMs, signal } = options;
    const bytes = bytesOf(value);
    signal?.throwIfAborted();
    if (timeoutMs === undefined) return Lock.#contend(deps, bytes, { ...options, timeoutMs, signal }, waits);
    const late = new AbortController();
    const either = signal === undefined ? late.signal : anySignal([signal, late.signal]);
    const contend = (): Promise<Lock | undefined> =>
      Lock.#contend(deps, bytes, { ...options, signal: either }, waits).catch((error: unknown) => {
        // The failed contender leaves the queue, so it does not matter whether its last write took effect.
        const { code, details } = errorFrom(error);
        const isOutage = details['reason'] === 'not-renewed' || code === codes.writeOutcomeUnknown;
        if (either.aborted || !isOutage) throw error;
        return contend();
      });
    const contending = contend();
    await withDeadline<unknown>(contending, timeoutMs, () => late.abort(notAcquired(deps.queue.name, timeoutMs)));
    return contending;
  }

  static async #contend(
    deps: LockDeps,
    value: Uint8Array,
    options: LockOptions,
    waits: boolean,
  ): Promise<Lock | undefined> {
    const { ttlSeconds = DEFAULT_TTL_SECONDS, timeoutMs, signal } = options;
    const granted = deps.leases.grant(ttlSeconds, { timeoutMs });
    const lease = await abortable(granted, signal).catch((error: unknown) => {
      // A failed grant leaves nothing to revoke, and a lease that cannot be revoked expires.
      granted.then(
        (late) => late.revoke({ timeoutMs: LEAVE_TIMEOUT_MS }).catch(onLeaveFailed),
        () => {},
      );
      throw error;
    });
    const claim = Leases.createClaim(deps.leases, lease);
    const key = deps.queue.keyFor(lease.id);
    const ended = anySignal([lease.signal, ...(signal === undefined ? [] : [signal])]);
    deps.idleLeases.add(lease.id);
    let outcome: Outcome | undefined;
    try {
      for (;;) {
        const { revision } = await abortable(deps.kv.put(key, value, { lease, timeoutMs }), ended);
        const lock = new Lock(deps, lease, claim, revision);
        outcome = await lock.#awaitClaim(ended, options.onDelay, waits);
        if (outcome !== 'restored') return outcome === 'held' ? lock : undefined;
        await abortable(deps.kv.delete(key, { timeoutMs }), ended);
      }
    } finally {
      if (outcome === 'held') deps.idleLeases.delete(lease.id);
      else {
        lease.stop();
        // An outage extends the lease, so the contender keeps trying to leave after its caller has gone on.
        const left = claim.release({ timeoutMs: Infinity }).finally(() => deps.idleLeases.delete(lease.id));
        await withDeadline(left.catch(onLeaveFailed), LEAVE_TIMEOUT_MS, () => {});
      }
    }
  }

  /** Aborts, with an HS-2403 error, when the lock is released or may have been lost. Stop the protected work then. */
  get signal(): AbortSignal {
    this.lease.endIfOverdue();
    const { aborted, reason } = this.lease.signal;
    if (aborted) this.#lost.abort(reason);
    return this.#lost.signal;
  }

  /**
   * How much longer this holder may act without another confirmation of its key, in ms. No successor starts before
   * then, unless the lock is released. It is 0 exactly if `signal` has aborted.
   */
  get remainingMs(): number {
    const { remainingMs } = this.lease;
    return this.signal.aborted ? 0 : remainingMs;
  }

  /** A condition for a transaction that holds only while this lock does. */
  get isHeld(): Comparison {
    return compare.createRevision(this.key, '=', this.fencingToken);
  }

  /**
   * Replaces the value of the lock's key, which an election reports as that of its leader.
   * @throws HS-2403 if the lock has been lost.
   */
  async proclaim(value: Writable, options: CommandOptions = {}): Promise<void> {
    const common = checkCallOptions('proclaim', options);
    const write = op.put(this.key, value, { lease: this.lease });
    const { succeeded } = await this.#deps.kv.txn().if(this.isHeld).success(write).commit(common);
    if (!succeeded) throw this.#keyDeleted();
  }

  /**
   * States that the protected work has stopped, and lets the next in the queue start at once, also if the lock has been
   * lost. If that fails, the lock passes on after the TTL.
   */
  async release(options: CommandOptions = {}): Promise<void> {
    const common = checkCallOptions('release', options);
    const { idleLeases } = this.#deps;
    idleLeases.add(this.lease.id);
    await this.lease.revoke(common).finally(() => idleLeases.delete(this.lease.id));
  }

  /** Releases the lock. If that fails, it emits a process warning instead of throwing. */
  [Symbol.asyncDispose](): Promise<void> {
    return disposeWith(this.release(), `Lock ${JSON.stringify(this.#deps.queue.name)} could not be released`);
  }

  /** @param waits Whether to wait for other contenders and for a former holder. */
  async #awaitClaim(signal: AbortSignal, onDelay: LockOptions['onDelay'], waits: boolean): Promise<Outcome> {
    let reportedLease: number | null = null;
    for (let pauseMs = MIN_CLAIM_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_CLAIM_PAUSE_MS)) {
      const revision = await this.#awaitTurn(signal, waits);
      if (revision === null) return 'busy';
      const { sent, result } = await persist(
        async () => ({ sent: sentNow(), result: await this.#takeClaim({ isHolder: false }) }),
        signal,
      );
      switch (result.state) {
        case 'held':
          this.#hold(sent, revision);
          return 'held';
        case 'restored':
          return 'restored';
        case 'lost':
          throw this.#keyDeleted();
        case 'blocked':
          if (!waits) return 'busy';
          if (result.lease !== reportedLease) onDelay?.(result.remainingMs, result.lease);
          reportedLease = result.lease;
          await pause(pauseMs, signal);
      }
    }
  }

  #takeClaim({ isHolder }: Pick<ClaimRequest, 'isHolder'>, options?: CommandOptions): Promise<ClaimResult> {
    return this.#claim.take({ key: keyBytes(this.key), fencingToken: this.fencingToken, isHolder }, options);
  }

  /** From now on, a renewal counts only if it also confirms the key and the claim. */
  #hold(claimed: SendTime, revision: number): void {
    const renew = async (options: CommandOptions): Promise<void> => {
      const { state } = await this.#takeClaim({ isHolder: true }, options);
      if (state !== 'held') this.#lose(state === 'lost' ? this.#keyDeleted() : this.#displaced());
    };
    this.lease.continueWith({ renew, revoke: (options) => this.#claim.release(options) }, claimed);
    this.signal.throwIfAborted();
    void this.#monitor(revision);
  }

  #lose(reason: unknown): void {
    this.#lost.abort(reason);
    this.lease.stop();
  }

  /**
   * Returns a revision at which this key was first, or null if it is not first and must not wait. It watches only the
   * predecessor, so a release wakes one waiter.
   */
  async #awaitTurn(signal: AbortSignal, waits: boolean): Promise<number | null> {
    const { queue } = this.#deps;
    for (;;) {
      const { entries, revision } = await queue.readKeys(signal);
      const place = this.#placeIn(entries);
      if (place === 0) return revision;
      if (!waits) return null;
      await queue.changed(entries[place - 1]!.key, revision, signal);
    }
  }

  /** Notices a deleted key or a revoked lease without waiting for a renewal to fail. */
  async #monitor(heldAt: number): Promise<void> {
    const { queue } = this.#deps;
    try {
      for (let revision = heldAt; ;) {
        await queue.changed(this.key, revision, this.#lost.signal);
        const current = await queue.readKeys(this.#lost.signal);
        if (this.#placeIn(current.entries) > 0) throw this.#displaced();
        revision = current.revision;
      }
    } catch (error) {
      // After any error, the holder can no longer tell that it has the lock. The error becomes the signal's reason.
      this.#lose(error);
    }
  }

  /** @throws HS-2403 if this lock's key is not in the queue. */
  #placeIn(entries: readonly Entry[]): number {
    const place = entries.findIndex(
      ({ key, createRevision }) => createRevision === this.fencingToken && Buffer.from(this.key).equals(key.bytes),
    );
    if (place < 0) throw this.#keyDeleted();
    return place;
  }

  #displaced(): HyperSyncError {
    const message = `Another contender is now ahead in lock ${JSON.stringify(this.#deps.queue.name)}, as after a restore.`;
    return new HyperSyncError(codes.leaseNotFound, message, { details: { reason: 'displaced', lease: this.lease.id } });
  }

  #keyDeleted(): HyperSyncError {
    const message = `The key of lock ${JSON.stringify(this.#deps.queue.name)} was deleted, or its lease has ended.`;
    return new HyperSyncError(codes.leaseNotFound, message, {
      details: { reason: 'key-deleted', lease: this.lease.id },
    });
  }
}

function notAcquired(name: string, timeoutMs: number): HyperSyncError {
  const message = `Lock ${JSON.stringify(name)} was not acquired within ${timeoutMs} ms.`;
  return new HyperSyncError(codes.requestTimeout, message, { hint: 'Try again later, or raise timeoutMs.' });
}
