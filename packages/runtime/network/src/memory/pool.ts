/** While memory is short, a call that holds some is closed once its client has read nothing for this long. */
const STALL_MS = 10_000;

/** A call that holds memory until its client has read the response. */
export interface Holder {
  /** How long its client has left output unread without reading any. */
  readonly stalledMs: number;
  closeStalled(): void;
}

/** The limits of a {@link MemoryPool}. */
export interface PoolOptions {
  readonly limit: number;
  /** What one client may hold. */
  readonly clientLimit: number;
  /** A claim that does not fit is granted once the settled claims hold at most this much. */
  readonly slack: number;
  readonly stallMs?: number;
}

/** What one client holds of a pool, and what it waits for. */
class Usage {
  used = 0;
  settled = 0;
  readonly waiting = new Map<Claim, { readonly bytes: number; readonly granted: () => void }>();
}

/** The memory of one request or response. Only its pool changes it. */
export class Claim {
  readonly pool: MemoryPool;
  readonly usage: Usage;
  bytes = 0;
  /** Whether it will end without waiting for more memory. */
  isSettled: boolean;

  constructor(pool: MemoryPool, usage: Usage, isSettled: boolean) {
    this.pool = pool;
    this.usage = usage;
    this.isSettled = isSettled;
  }

  /** Sets the claim's final size without waiting, because the memory is already in use or no longer needed. */
  settle(bytes: number, holder?: Holder): void {
    this.pool.settle(this, bytes, holder);
  }

  /** Frees the memory, and ends a wait for more. */
  release(): void {
    this.pool.settle(this, 0);
  }
}

/**
 * A bounded amount of memory. Claims that do not fit wait, and their clients take turns. Growing claims could fill the
 * pool and deadlock, so one of them at a time may exceed the limit.
 */
export class MemoryPool {
  readonly limit: number;
  used = 0;
  /** How many claims have had to wait, and how many calls were closed because their client did not read. */
  waits = 0;
  closedCalls = 0;
  readonly #options: PoolOptions;
  readonly #clients = new Map<string, Usage>();
  /** The clients that wait, in the order of their turns. */
  readonly #turns = new Set<Usage>();
  readonly #holders = new Map<Claim, Holder>();
  #settled = 0;
  #overdrawn: Claim | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(options: PoolOptions) {
    this.limit = options.limit;
    this.#options = options;
  }

  /** Returns an empty claim. Only a growing claim may reserve more while it holds memory, until it is settled. */
  open(client: string, kind: 'fixed' | 'growing' = 'fixed'): Claim {
    let usage = this.#clients.get(client);
    if (usage === undefined) {
      usage = new Usage();
      this.#clients.set(client, usage);
    }
    return new Claim(this, usage, kind === 'fixed');
  }

  get hasWaiters(): boolean {
    return this.#turns.size > 0;
  }

  /** Enlarges a claim if that is within the limits and nobody waits. */
  tryReserve(claim: Claim, bytes: number): boolean {
    const fits = this.used + bytes <= this.limit && claim.usage.used + bytes <= this.#options.clientLimit;
    if (claim !== this.#overdrawn && (!fits || this.hasWaiters)) return false;
    this.#count(claim, bytes);
    return true;
  }

  /**
   * Enlarges a claim. Returns null if that succeeds at once. Otherwise it returns a promise that resolves when the
   * memory is granted or the claim is released.
   */
  reserve(claim: Claim, bytes: number): Promise<void> | null {
    if (this.tryReserve(claim, bytes)) return null;
    const { promise, resolve } = Promise.withResolvers<void>();
    claim.usage.waiting.set(claim, { bytes, granted: resolve });
    this.#turns.add(claim.usage);
    this.#grant();
    if (!claim.usage.waiting.has(claim)) return null;
    this.waits++;
    return promise;
  }

  /** See `Claim.settle`. */
  settle(claim: Claim, bytes: number, holder?: Holder): void {
    if (claim.usage.waiting.size > 0) this.#stopWaiting(claim);
    if (this.#overdrawn === claim) this.#overdrawn = null;
    this.#count(claim, -claim.bytes);
    claim.isSettled = true;
    this.#count(claim, bytes);
    if (bytes > 0 && holder !== undefined) this.#holders.set(claim, holder);
    else if (bytes === 0 && this.#holders.size > 0) this.#holders.delete(claim);
    if (this.#isShort) this.#grant();
  }

  #count(claim: Claim, bytes: number): void {
    claim.bytes += bytes;
    claim.usage.used += bytes;
    this.used += bytes;
    if (!claim.isSettled) return;
    claim.usage.settled += bytes;
    this.#settled += bytes;
  }

  #grant(): void {
    const { limit, clientLimit, slack, stallMs = STALL_MS } = this.#options;
    // A client that is added again moves to the end, where the iteration reaches it once more.
    for (const usage of this.#turns) {
      const [claim, { bytes }] = usage.waiting.entries().next().value!;
      const exceedsOwn = usage.used > 0 && usage.used + bytes > clientLimit;
      const exceedsAll = this.used + bytes > limit;
      // A client that waits for its own memory does not hold up the others.
      if (exceedsOwn && (this.#overdrawn !== null || usage.settled > slack / 2)) continue;
      if (exceedsAll && (this.#overdrawn !== null || this.#settled > slack)) break;
      if ((exceedsOwn || exceedsAll) && !claim.isSettled) this.#overdrawn = claim;
      this.#count(claim, bytes);
      this.#stopWaiting(claim);
      if (this.#turns.delete(usage)) this.#turns.add(usage);
    }
    if (this.#isShort && this.#holders.size > 0 && this.#timer === null)
      this.#timer = setTimeout(() => this.#closeStalled(stallMs), stallMs / 10).unref();
  }

  #stopWaiting(claim: Claim): void {
    const { waiting } = claim.usage;
    waiting.get(claim)?.granted();
    waiting.delete(claim);
    if (waiting.size === 0) this.#turns.delete(claim.usage);
  }

  get #isShort(): boolean {
    return this.hasWaiters || this.used > this.limit;
  }

  #closeStalled(stallMs: number): void {
    this.#timer = null;
    // One response alone may be larger than the limit, and harms nobody until another needs memory.
    const isContended = this.hasWaiters || (this.#isShort && this.#holders.size > 1);
    for (const holder of new Set(isContended ? this.#holders.values() : [])) {
      if (holder.stalledMs < stallMs) continue;
      this.closedCalls++;
      holder.closeStalled();
    }
    this.#grant();
  }
}
