import type { NodeId } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import { sameBytes } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import { batchSignature, type SignedBatch } from './signed-batch.ts';
import { ORIGIN_BYTES, ORIGIN_WINDOW, type Ledger } from './ledger.ts';

/**
 * A mempool of verified batches that are not decided yet. It limits the count and size per origin, so that a faulty
 * origin cannot crowd out the others.
 */
export class SignedBatchPool {
  /** Each origin's batches, sorted by run number and then by batch number. */
  readonly #origins = new Map<NodeId, SignedBatch[]>();
  readonly #byKey = new Map<string, SignedBatch>();

  get size(): number {
    return this.#byKey.size;
  }

  /** The origins that have batches in the pool. */
  get origins(): readonly NodeId[] {
    return [...this.#origins.keys()];
  }

  has(key: string): boolean {
    return this.#byKey.has(key);
  }

  get(key: string): SignedBatch | undefined {
    return this.#byKey.get(key);
  }

  /**
   * Returns the signatures that must be verified before a block with these batches is accepted. A batch is skipped only
   * if the pool holds it with the same signature. A block's hash does not cover signatures, and peers must be able to
   * verify the copy that this node relays.
   */
  unverified(batches: readonly SignedBatch[]): Signed[] {
    const isHere = ({ key, signature }: SignedBatch): boolean => {
      const known = this.#byKey.get(key);
      return known !== undefined && sameBytes(known.signature, signature);
    };
    return batches.filter((batch) => !isHere(batch)).map(batchSignature);
  }

  /** Adds a batch. Returns false if it is already in the pool or decided, or its origin's quota is full. */
  add(batch: SignedBatch, ledger: Ledger): boolean {
    if (this.#byKey.has(batch.key) || ledger.isDecided(batch) || !this.#ensureCapacity(batch)) return false;
    const list = this.#origins.get(batch.origin) ?? [];
    let at = list.length;
    while (at > 0 && isBefore(batch, list[at - 1]!)) at--;
    list.splice(at, 0, batch);
    this.#origins.set(batch.origin, list);
    this.#byKey.set(batch.key, batch);
    return true;
  }

  /**
   * Checks the origin's quota. If it is full, evicts batches from earlier runs, which can no longer be applied
   * once a newer batch is decided.
   */
  #ensureCapacity({ origin, incarnation, size }: SignedBatch): boolean {
    const list = this.#origins.get(origin) ?? [];
    if (fitsQuota(list, size)) return true;
    const newer = list.filter((other) => other.incarnation >= incarnation);
    if (!fitsQuota(newer, size)) return false;
    this.#keep(origin, newer);
    return true;
  }

  #keep(origin: NodeId, kept: SignedBatch[]): void {
    for (const { key } of this.#origins.get(origin) ?? []) this.#byKey.delete(key);
    for (const batch of kept) this.#byKey.set(batch.key, batch);
    if (kept.length === 0) this.#origins.delete(origin);
    else this.#origins.set(origin, kept);
  }

  /** Removes the batches that the operation log has applied or can no longer apply. */
  prune(ledger: Ledger): void {
    for (const [origin, list] of this.#origins) {
      const kept = list.filter((batch) => !ledger.isDecided(batch));
      if (kept.length < list.length) this.#keep(origin, kept);
    }
  }

  /**
   * Selects batches for a block, up to the limits in `most` and skipping the keys in `excluded`. It visits origins
   * round-robin from index `start` and takes each origin's oldest batches first.
   */
  select(
    most: { readonly bytes: number; readonly count: number },
    excluded: ReadonlySet<string>,
    start = 0,
  ): SignedBatch[] {
    const ids = [...this.#origins.keys()].sort();
    const queues = ids.map((_, i) => {
      const list = this.#origins.get(ids[(i + start) % ids.length]!)!;
      return list.filter((batch) => !excluded.has(batch.key));
    });
    const chosen: SignedBatch[] = [];
    let remaining = most.bytes;
    for (let turn = 0; queues.some((queue) => queue.length > turn); turn++) {
      for (const queue of queues) {
        const batch = queue[turn];
        if (batch === undefined) continue;
        if (batch.size > remaining || chosen.length >= most.count) return chosen;
        remaining -= batch.size;
        chosen.push(batch);
      }
    }
    return chosen;
  }

  /** Whether the pool has a batch whose key is not in `excluded`. */
  hasOther(excluded: ReadonlySet<string>): boolean {
    for (const key of this.#byKey.keys()) if (!excluded.has(key)) return true;
    return false;
  }

  clone(): SignedBatchPool {
    const copy = new SignedBatchPool();
    for (const [origin, list] of this.#origins) copy.#origins.set(origin, [...list]);
    for (const [key, batch] of this.#byKey) copy.#byKey.set(key, batch);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#origins, (writer, list) => void writer.list(list, (w, batch) => w.raw(batch.id)));
  }
}

function fitsQuota(list: readonly SignedBatch[], size: number): boolean {
  return list.length < ORIGIN_WINDOW && list.reduce((sum, batch) => sum + batch.size, size) <= ORIGIN_BYTES;
}

function isBefore(a: SignedBatch, b: SignedBatch): boolean {
  return a.incarnation !== b.incarnation ? a.incarnation < b.incarnation : a.number < b.number;
}
