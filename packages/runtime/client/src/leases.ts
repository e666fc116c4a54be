import { codes, errorFrom, type Random } from '@hypersync/base';
import { type OptionRules } from '@hypersync/base/options';
import type { LeaseInfo } from '@hypersync/kv-model';
import { checkCallOptions, COMMAND, QUERY } from './arguments/options.ts';
import { Lease, leaseIdOf, sentNow, type LeaseReference, type Renewal } from './lease.ts';
import { LockClaim } from './lock-claim.ts';
import type { CommandOptions, RequestOptions, StoreAccess } from './store-access.ts';
import { Value } from './value.ts';

/** A lease with the keys that are attached to it. */
export interface LeaseDetails extends LeaseInfo {
  readonly keys: readonly Value[];
  /** Whether the lease has more keys than fit in a response. */
  readonly more: boolean;
}

/** The options of `leases.revoke`. */
export interface RevokeOptions extends CommandOptions {
  /**
   * States that the holder of a lock on this lease has stopped, so that its successor need not wait for it. That also
   * works if the lease is already gone.
   */
  readonly holderStopped?: boolean | undefined;
}

/** How many random IDs a grant tries. */
const GRANT_ATTEMPTS = 3;

const REVOKE: OptionRules<RevokeOptions> = { holderStopped: 'boolean?', ...COMMAND };

/** The leases of the built-in store. All methods throw like `Client.execute`, with HS-2403 for an unknown lease. */
export class Leases {
  readonly #store: StoreAccess;
  readonly #random: Random;
  readonly #kept = new Set<Lease>();

  /** @internal */
  constructor(store: StoreAccess, random: Random) {
    this.#store = store;
    this.#random = random;
  }

  /** @internal Prepares the claim on a lock for one of these leases. */
  static createClaim(leases: Leases, lease: Lease): LockClaim {
    return new LockClaim(leases.#store, lease);
  }

  /** Grants a lease, and keeps it alive until it is stopped, revoked or lost, or the client is closed. */
  async grant(ttlSeconds: number, options: CommandOptions = {}): Promise<Lease> {
    const common = checkCallOptions('leases.grant', options);
    const lease = this.#keep(await this.#grant(ttlSeconds, common));
    // The TTL counts from the first attempt, so a grant that has waited out an outage must be confirmed again.
    return lease.signal.aborted ? this.keepAlive(lease, common) : lease;
  }

  /** Grants a lease without keeping it alive, and returns its ID. */
  async create(ttlSeconds: number, options: CommandOptions = {}): Promise<number> {
    return (await this.#grant(ttlSeconds, checkCallOptions('leases.create', options))).id;
  }

  /** Renews an existing lease, and from then on keeps it alive like `grant`. */
  async keepAlive(lease: LeaseReference, options: CommandOptions = {}): Promise<Lease> {
    const id = leaseIdOf(lease);
    const sent = sentNow();
    return this.#keep({ id, ttlSeconds: await this.renew(id, checkCallOptions('leases.keepAlive', options)), ...sent });
  }

  /** Renews a lease once, and returns its TTL in seconds. */
  async renew(lease: LeaseReference, options: CommandOptions = {}): Promise<number> {
    const request = { type: 'keep-alive', lease: leaseIdOf(lease) } as const;
    return (await this.#store.execute(request, checkCallOptions('leases.renew', options))).ttlSeconds;
  }

  /** Ends a lease and deletes its keys. Given a lease that is being kept alive, it also aborts its signal. */
  async revoke(
    lease: LeaseReference,
    options: RevokeOptions = {},
  ): Promise<{ readonly deleted: number; readonly revision: number }> {
    const common = checkCallOptions('leases.revoke', options, REVOKE);
    const request = { type: 'revoke', lease: leaseIdOf(lease), holderStopped: options.holderStopped } as const;
    if (lease instanceof Lease) lease.stop();
    const { deleted, revision } = await this.#store.execute(request, common);
    return { deleted, revision };
  }

  /** Returns the remaining time and the keys of a lease. */
  async get(id: LeaseReference, options: RequestOptions = {}): Promise<LeaseDetails> {
    const request = { type: 'lease', lease: leaseIdOf(id), keys: true } as const;
    const found = await this.#store.execute(request, checkCallOptions('leases.get', options, QUERY));
    const { lease, ttlSeconds, remainingSeconds, keys, more } = found;
    return { lease, ttlSeconds, remainingSeconds, keys: keys.map((key) => new Value(key)), more };
  }

  /** Returns the leases that the client may read. */
  async list(options: RequestOptions = {}): Promise<readonly LeaseInfo[]> {
    return (await this.#store.execute({ type: 'leases' }, checkCallOptions('leases.list', options, QUERY))).leases;
  }

  /** @internal Stops renewing all leases of this client, and leaves them to expire. */
  stopAll(): void {
    for (const lease of this.#kept) lease.stop();
  }

  async #grant(ttlSeconds: number, options: CommandOptions): Promise<Renewal> {
    for (let attempt = 1; ; attempt++) {
      // 48 bits have at most 15 decimal digits, which every JSON parser and shell represents exactly.
      const id = Buffer.from(this.#random.bytes(6)).readUIntBE(0, 6) + 1;
      const sent = sentNow();
      try {
        await this.#store.execute({ type: 'grant', lease: id, ttlSeconds }, options);
        return { id, ttlSeconds, ...sent };
      } catch (error) {
        if (errorFrom(error).code !== codes.leaseExists || attempt === GRANT_ATTEMPTS) throw error;
      }
    }
  }

  #keep(renewal: Renewal): Lease {
    const lease = new Lease(this.#store, renewal);
    if (!lease.signal.aborted) this.#kept.add(lease);
    lease.signal.addEventListener('abort', () => this.#kept.delete(lease), { once: true });
    return lease;
  }
}
