import type { NodeId } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import { sameBytes } from '../codec.ts';
import type { StateWriter } from '../state-writer.ts';
import { bundleSigned, type Bundle } from './signed-batch.ts';
import { ORIGIN_BYTES, ORIGIN_WINDOW, type Ledger } from './ledger.ts';

/**
 * A mempool of verified batches that are not decided yet. It limits the count and size per origin, so that a faulty
 * origin cannot crowd out the others.
 */
export class BundlePool {
  /** Each origin's batches, sorted by (incarnation, number). */
  readonly #origins = new Map<NodeId, Bundle[]>();
  readonly #byKey = new Map<string, Bundle>();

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

  get(key: string): Bundle | undefined {
    return this.#byKey.get(key);
  }

  /**
   * Returns the signatures that must be verified before a block with these batches is accepted. A batch is skipped only
   * if the pool holds it with the same signature. A block's hash does not cover signatures, and peers must be able to
   * verify the copy that this node relays.
   */
  unverified(bundles: readonly Bundle[]): Signed[] {
    const isHere = ({ key, signature }: Bundle): boolean => {
      const known = this.#byKey.get(key);
      return known !== undefined && sameBytes(known.signature, signature);
    };
    return bundles.filter((bundle) => !isHere(bundle)).map(bundleSigned);
  }

  /** Adds a batch. Returns false if it is already in the pool or decided, or its origin's quota is full. */
  add(bundle: Bundle, ledger: Ledger): boolean {
    if (this.#byKey.has(bundle.key) || ledger.isDecided(bundle) || !this.#makeRoom(bundle)) return false;
    const list = this.#origins.get(bundle.origin) ?? [];
    let at = list.length;
    while (at > 0 && isBefore(bundle, list[at - 1]!)) at--;
    list.splice(at, 0, bundle);
    this.#origins.set(bundle.origin, list);
    this.#byKey.set(bundle.key, bundle);
    return true;
  }

  /**
   * Checks the origin's quota. If it is full, evicts batches from earlier incarnations, which can no longer be applied
   * once a newer batch is decided.
   */
  #makeRoom({ origin, incarnation, size }: Bundle): boolean {
    const list = this.#origins.get(origin) ?? [];
    if (hasRoom(list, size)) return true;
    const newer = list.filter((other) => other.incarnation >= incarnation);
    if (!hasRoom(newer, size)) return false;
    this.#keep(origin, newer);
    return true;
  }

  #keep(origin: NodeId, kept: Bundle[]): void {
    for (const { key } of this.#origins.get(origin) ?? []) this.#byKey.delete(key);
    for (const bundle of kept) this.#byKey.set(bundle.key, bundle);
    if (kept.length === 0) this.#origins.delete(origin);
    else this.#origins.set(origin, kept);
  }

  /** Removes the batches that the ledger has applied or can no longer apply. */
  prune(ledger: Ledger): void {
    for (const [origin, list] of this.#origins) {
      const kept = list.filter((bundle) => !ledger.isDecided(bundle));
      if (kept.length < list.length) this.#keep(origin, kept);
    }
  }

  /**
   * Selects batches for a block, up to the limits in `most` and skipping the keys in `excluded`. It visits origins
   * round-robin from index `start` and takes each origin's oldest batches first.
   */
  select(most: { readonly bytes: number; readonly count: number }, excluded: ReadonlySet<string>, start = 0): Bundle[] {
    const ids = [...this.#origins.keys()].sort();
    const queues = ids.map((_, i) => {
      const list = this.#origins.get(ids[(i + start) % ids.length]!)!;
      return list.filter((bundle) => !excluded.has(bundle.key));
    });
    const chosen: Bundle[] = [];
    let room = most.bytes;
    for (let turn = 0; queues.some((queue) => queue.length > turn); turn++) {
      for (const queue of queues) {
        const bundle = queue[turn];
        if (bundle === undefined) continue;
        if (bundle.size > room || chosen.length >= most.count) return chosen;
        room -= bundle.size;
        chosen.push(bundle);
      }
    }
    return chosen;
  }

  /** Whether the pool has a batch whose key is not in `excluded`. */
  hasOther(excluded: ReadonlySet<string>): boolean {
    for (const key of this.#byKey.keys()) if (!excluded.has(key)) return true;
    return false;
  }

  clone(): BundlePool {
    const copy = new BundlePool();
    for (const [origin, list] of this.#origins) copy.#origins.set(origin, [...list]);
    for (const [key, bundle] of this.#byKey) copy.#byKey.set(key, bundle);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#origins, (writer, list) => void writer.list(list, (w, bundle) => w.raw(bundle.id)));
  }
}

function hasRoom(list: readonly Bundle[], size: number): boolean {
  return list.length < ORIGIN_WINDOW && list.reduce((sum, bundle) => sum + bundle.size, size) <= ORIGIN_BYTES;
}

function isBefore(a: Bundle, b: Bundle): boolean {
  return a.incarnation !== b.incarnation ? a.incarnation < b.incarnation : a.number < b.number;
}
