import { codes, HyperSyncError } from '@hypersync/base';
import type { ClaimRequest, ClaimResult } from '@hypersync/kv-model';
import { ignoreMissingLease, type Lease } from './lease.ts';
import type { CommandOptions, StoreAccess } from './store-access.ts';

/**
 * One contender's requests for the claim on a lock. The claim outlasts the holder's key and lease, so a successor that
 * has to take it waits until the holder has released it or must have stopped.
 */
export class LockClaim {
  readonly #store: StoreAccess;
  readonly #lease: Lease;

  constructor(store: StoreAccess, lease: Lease) {
    this.#store = store;
    this.#lease = lease;
  }

  /** Renews the contender's lease, confirms its key, and takes or renews the claim. */
  async take(request: ClaimRequest, options: CommandOptions = {}): Promise<ClaimResult> {
    const { claim } = await this.#store.execute({ type: 'keep-alive', lease: this.#lease.id, claim: request }, options);
    if (claim !== undefined) return claim;
    throw new HyperSyncError(codes.unsupportedOperation, 'The cluster keeps no claims, which a lock needs.', {
      hint: 'Run hypersync status, which says whether its feature version must be raised.',
    });
  }

  /** Revokes the contender's lease, and gives up the claim if the contender holds it. */
  async release(options: CommandOptions): Promise<void> {
    const request = { type: 'revoke', lease: this.#lease.id, holderStopped: true } as const;
    await this.#store.execute(request, options).catch(ignoreMissingLease);
  }
}
