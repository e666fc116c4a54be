import { canonicalJsonBytes, parseJson, toHex, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { readDurable, replaceDurably, writeDurably } from '../storage/durable-file.ts';

/**
 * Tracks which data directory each member uses in the current epoch. A member that rejoins with an empty directory has
 * lost its votes and its log, and would vote as if nothing had been decided. Each data directory therefore has a random
 * storage ID, which distinguishes such a member from one that was only unreachable.
 */
export interface Lives {
  /** The storage ID of this node's data directory. */
  readonly own: string;
  /** The latest epoch in which this node has seen another member; 0 if none. */
  readonly epoch: number;
  /** Whether `id` is the first storage ID that the member presented in this epoch. Stores it if there is none yet. */
  recognises(epoch: number, member: NodeId, life: string): boolean;
  /**
   * The epoch in which peers reported that this node has lost its state; 0 if none. It is stored because those peers
   * may be unreachable when this node next starts.
   */
  readonly forgotten: number;
  noteForgotten(epoch: number): void;
  /**
   * Resolves when all changes are durable.
   *
   * @throws HS-2027 on an I/O error; the next call retries.
   */
  flush(): Promise<void>;
}

/** The JSON content of the `lives` file. The field names are part of the on-disk format. */
interface Kept {
  readonly own: string;
  readonly epoch: number;
  readonly forgotten?: number;
  readonly others: Readonly<Record<NodeId, string>>;
}

const MAX_BYTES = 64 * 1024;

/** Keeps the storage IDs in a file, so that they survive a restart. */
export async function durableLives(path: string, random: Random): Promise<Lives> {
  const bytes = await readDurable(path, MAX_BYTES);
  const kept =
    bytes === null ? null : (parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 3, source: path }) as unknown as Kept);
  const start = kept ?? { own: toHex(random.bytes(16)), epoch: 0, others: {} };
  if (kept === null) await writeDurably(path, canonicalJsonBytes({ ...start }));
  return new KeptLives(start, (now) => replaceDurably(path, canonicalJsonBytes({ ...now })));
}

/** Keeps the storage IDs in memory, for clusters that end with their process. */
export const memoryLives = (own = 'in memory'): Lives => new KeptLives({ own, epoch: 0, others: {} }, async () => {});

class KeptLives implements Lives {
  readonly #write: (now: Kept) => Promise<void>;
  #now: Kept;
  #durable: Kept;
  #writing: Promise<void> | null = null;

  constructor(start: Kept, write: (now: Kept) => Promise<void>) {
    this.#now = this.#durable = start;
    this.#write = write;
  }

  get own(): string {
    return this.#now.own;
  }

  get epoch(): number {
    return this.#now.epoch;
  }

  get forgotten(): number {
    return this.#now.forgotten ?? 0;
  }

  recognises(epoch: number, member: NodeId, life: string): boolean {
    const others = epoch > this.#now.epoch ? {} : this.#now.others;
    if (Object.hasOwn(others, member)) return others[member] === life;
    this.#change({ epoch: Math.max(epoch, this.#now.epoch), others: { ...others, [member]: life } });
    return true;
  }

  noteForgotten(epoch: number): void {
    if (epoch !== this.forgotten) this.#change({ forgotten: epoch });
  }

  async flush(): Promise<void> {
    while (this.#durable !== this.#now)
      await (this.#writing ??= this.#writeNewest().finally(() => (this.#writing = null)));
  }

  async #writeNewest(): Promise<void> {
    const now = this.#now;
    await this.#write(now);
    this.#durable = now;
  }

  #change(changed: Partial<Kept>): void {
    this.#now = { ...this.#now, ...changed };
    // Write once for all changes of this turn. A failure resurfaces at the log's next flush, which calls `flush` first.
    queueMicrotask(() => void this.flush().catch(() => {}));
  }
}
