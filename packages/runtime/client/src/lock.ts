import { codes, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Comparison } from '@hypersync/kv-model';
import { abortable } from './abort.ts';
import type { KeyValueStore } from './key-value-store.ts';
import type { Entry } from './keys.ts';
import type { Lease } from './lease.ts';
import type { Leases } from './leases.ts';
import type { LockQueue } from './lock-queue.ts';
import type { CommandOptions } from './store-access.ts';
import { compare, op } from './transaction.ts';
import type { Writable } from './value.ts';

const onLeaveFailed = bestEffortErrorHandler('Leaving the queue of a lock');

export interface LockOptions {
  /** How long the lock outlives a holder that has died, in seconds. @default 60 */
  readonly ttlSeconds?: number | undefined;
  /** Ends the wait, which leaves the queue and throws the signal's reason. It has no effect on a lock that is held. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called when this contender is first in the queue, but must wait for a former holder that may still be acting. It
   * gets the expected wait in ms, and the lease whose revocation with `holderStopped` would end the wait.
   */
  readonly onDelay?: ((ms: number, lease: number) => void) | undefined;
}

export interface LockDeps {
  readonly kv: KeyValueStore;
  readonly leases: Leases;
  readonly queue: LockQueue;
}

/** Leaves time for the grant and the first renewal under proof-of-stake, where each can take more than 10 s. */
const DEFAULT_TTL_SECONDS = 60;
/** How long a failed wait tries to leave the queue. Otherwise its lease expires. */
const LEAVE_TIMEOUT_MS = 2000;

/** A lock that this client has acquired. */
export class Lock implements AsyncDisposable {
  /** The key that stands for this holder. */
  readonly key: string;
  /** The create revision of the key. Every later holder has a greater token. */
  readonly fencingToken: number;
  /** The lease of the lock. Keys that are attached to it are deleted when the lock ends. */
  readonly lease: Lease;
  readonly #deps: LockDeps;
  readonly #lost = new AbortController();

  private constructor(deps: LockDeps, lease: Lease, fencingToken: number) {
    this.#deps = deps;
    this.key = deps.queue.keyFor(lease.id);
    this.lease = lease;
    this.fencingToken = fencingToken;
    lease.signal.addEventListener('abort', () => this.#lost.abort(lease.signal.reason), { once: true });
  }

  /** @internal Joins the queue with `value`, and resolves at its head. */
  static async acquire(deps: LockDeps, value: Writable, options: LockOptions): Promise<Lock> {
    const { ttlSeconds = DEFAULT_TTL_SECONDS, signal } = options;
    signal?.throwIfAborted();
    const granted = deps.leases.grant(ttlSeconds);
    let lease: Lease | undefined;
    try {
      lease = await abortable(granted, signal);
      const ended = AbortSignal.any([lease.signal, ...(signal === undefined ? [] : [signal])]);
      const { revision } = await abortable(deps.kv.put(deps.queue.keyFor(lease.id), value, { lease }), ended);
      const lock = new Lock(deps, lease, revision);
      const heldAt = await lock.#awaitTurn(ended);
      lock.signal.throwIfAborted();
      void lock.#monitor(heldAt);
      return lock;
    } catch (error) {
      // A failed grant leaves nothing to revoke, and a lease that cannot be revoked expires.
      const left = granted.then(
        (late) => late.revoke({ timeoutMs: LEAVE_TIMEOUT_MS }).catch(onLeaveFailed),
        () => {},
      );
      if (lease !== undefined) await left;
      throw error;
    }
  }

  /** Aborts, with an HS-2403 error, when the lock is released or may have been lost. Stop the protected work then. */
  get signal(): AbortSignal {
    const { aborted, reason } = this.lease.signal;
    if (aborted) this.#lost.abort(reason);
    return this.#lost.signal;
  }

  /** How much longer this holder may act without another confirmation, in ms; 0 once the lock has ended. */
  get remainingMs(): number {
    return this.signal.aborted ? 0 : this.lease.remainingMs;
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
    const write = op.put(this.key, value, { lease: this.lease });
    const { succeeded } = await this.#deps.kv.txn().if(this.isHeld).success(write).commit(options);
    if (!succeeded) throw this.#keyDeleted();
  }

  /** Passes the lock to the next in the queue. If that fails, it passes when the lease expires. */
  release(options: CommandOptions = {}): Promise<void> {
    return this.lease.revoke(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Watches only the predecessor, so a release wakes one waiter. Returns a revision at which the lock was held. */
  async #awaitTurn(signal: AbortSignal): Promise<number> {
    const { queue } = this.#deps;
    for (;;) {
      const { entries, revision } = await queue.readKeys(signal);
      const place = this.#placeIn(entries);
      if (place === 0) return revision;
      await queue.changed(entries[place - 1]!.key, revision, signal);
    }
  }

  /** Notices a deleted key or a revoked lease without waiting for a renewal to fail. */
  async #monitor(heldAt: number): Promise<void> {
    const { queue } = this.#deps;
    try {
      for (let revision = heldAt; ;) {
        await queue.changed(this.key, revision, this.signal);
        const current = await queue.readKeys(this.signal);
        this.#placeIn(current.entries);
        revision = current.revision;
      }
    } catch (error) {
      this.#lost.abort(error);
      this.lease.stop();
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

  #keyDeleted(): HyperSyncError {
    const message = `The key of lock ${JSON.stringify(this.#deps.queue.name)} was deleted, or its lease has ended.`;
    return new HyperSyncError(codes.leaseNotFound, message, {
      details: { reason: 'key-deleted', lease: this.lease.id },
    });
  }
}
