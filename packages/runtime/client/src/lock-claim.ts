import { codes, errorFrom } from '@hypersync/base';
import { claimLeaseId, type ClaimRequest, type ClaimResult } from '@hypersync/kv-model';
import { ignoreMissingLease, type Lease } from './lease.ts';
import type { CommandOptions, StoreAccess } from './store-access.ts';

/**
 * One contender's requests for the claim on a lock. The claim outlasts the holder's key and lease, so a successor that
 * has to take it waits until the holder has released it or must have stopped.
 *
 * The store keeps claims from feature version 3 on. At version 2, the claim is a second lease, whose ID derives from
 * the name of the lock. Only one contender can grant it.
 */
export class LockClaim {
  readonly #store: StoreAccess;
  readonly #lease: Lease;
  readonly #claimLease: number;
  /** Whether this contender has the claim in the form of feature version 2. */
  #hasClaimLease = false;
  /** The time from which the claim's lease may belong to a successor, by `performance.now()` and by `Date.now()`. */
  #claimLeaseEnd = { monotonic: 0, wall: 0 };
  #isReleased = false;

  constructor(store: StoreAccess, lockName: string, lease: Lease) {
    this.#store = store;
    this.#lease = lease;
    this.#claimLease = claimLeaseId(lockName);
  }

  /** Renews the contender's lease, confirms its key, and takes or renews the claim. */
  async take(request: ClaimRequest, options: CommandOptions = {}): Promise<ClaimResult> {
    const ttlMs = 1000 * this.#lease.ttlSeconds;
    const end = { monotonic: performance.now() + ttlMs, wall: Date.now() + ttlMs };
    // The requests are concurrent, so that a renewal takes no longer than one write at either feature version.
    const [{ claim }, renewed] = await Promise.all([
      this.#store.execute({ type: 'keep-alive', lease: this.#lease.id, claim: request }, options),
      this.#hasClaimLease ? this.#renewClaimLease(request, options) : undefined,
    ]);
    if (claim !== undefined) {
      this.#hasClaimLease = false;
      return claim;
    }
    const result = renewed ?? (await this.#grantClaimLease(request, options));
    if (result.state === 'held' && end.monotonic > this.#claimLeaseEnd.monotonic) this.#claimLeaseEnd = end;
    return result;
  }

  /** Revokes the contender's lease, and gives up the claim if the contender holds it. */
  async release(options: CommandOptions): Promise<void> {
    const { monotonic, wall } = this.#claimLeaseEnd;
    const ownsClaimLease = this.#hasClaimLease && performance.now() < monotonic && Date.now() < wall;
    this.#hasClaimLease = false;
    this.#isReleased = true;
    const leases = ownsClaimLease ? [this.#claimLease, this.#lease.id] : [this.#lease.id];
    await Promise.all(leases.map((lease) => this.#revoke(lease, options)));
  }

  async #revoke(lease: number, options: CommandOptions): Promise<void> {
    await this.#store.execute({ type: 'revoke', lease, holderStopped: true }, options).catch(ignoreMissingLease);
  }

  /** Returns undefined if the lease has to be granted again. */
  async #renewClaimLease(request: ClaimRequest, options: CommandOptions): Promise<ClaimResult | undefined> {
    const [hasKey, renewal] = await Promise.all([
      this.#hasKey(request, options),
      this.#store.execute({ type: 'keep-alive', lease: this.#claimLease }, options).catch(ignoreMissingLease),
    ]);
    if (renewal === undefined) this.#hasClaimLease = false;
    if (!hasKey) return { state: 'lost' };
    return renewal === undefined ? undefined : { state: 'held' };
  }

  async #grantClaimLease(request: ClaimRequest, options: CommandOptions): Promise<ClaimResult> {
    const lease = this.#claimLease;
    try {
      await this.#store.execute({ type: 'grant', lease, ttlSeconds: this.#lease.ttlSeconds }, options);
    } catch (error) {
      if (errorFrom(error).code !== codes.leaseExists) throw error;
      return { state: 'blocked', lease, remainingMs: 1000 * (await this.#remainingSeconds(options)) };
    }
    // A contender has just read the queue, but a holder's key may have gone together with the lease.
    const isLost = request.isHolder && !(await this.#hasKey(request, options));
    if (isLost || this.#isReleased) {
      await this.#revoke(lease, options);
      return { state: 'lost' };
    }
    this.#hasClaimLease = true;
    return { state: 'held' };
  }

  async #hasKey({ key, fencingToken }: ClaimRequest, options: CommandOptions): Promise<boolean> {
    const { entries } = await this.#store.execute({ type: 'range', key, keysOnly: true }, options);
    return entries.some(({ lease, createRevision }) => lease === this.#lease.id && createRevision === fencingToken);
  }

  /** A client that may not read leases assumes that the holder has the same TTL as itself. */
  async #remainingSeconds(options: CommandOptions): Promise<number> {
    try {
      return (await this.#store.execute({ type: 'lease', lease: this.#claimLease }, options)).remainingSeconds;
    } catch (error) {
      const { code } = errorFrom(error);
      if (code === codes.leaseNotFound) return 0;
      if (code === codes.clientForbidden) return this.#lease.ttlSeconds;
      throw error;
    }
  }
}
