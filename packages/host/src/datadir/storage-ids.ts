import { canonicalJsonBytes, parseJson, toHex, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { readDurable, replaceDurably, writeDurably } from '../storage/durable-file.ts';

/**
 * Which data folders take part in an epoch. A member that comes back with an empty one has forgotten what it promised and what it was given: it would vote
 * as if nothing had been decided. So each folder has a name of its own, and whoever shows another one than before is told from one that was only away.
 */
export interface Lives {
  /** Of this node's folder. */
  readonly own: string;
  /** The latest in which it has met a member; 0 for none. */
  readonly epoch: number;
  /** False for another folder than the first one that this member showed in the epoch. */
  recognises(epoch: number, member: NodeId, life: string): boolean;
  /** The epoch in which the others know this node by another folder; 0 for none. Those who know may be away at its next start. */
  readonly forgotten: number;
  noteForgotten(epoch: number): void;
  /** Resolves when all of this is durable. Throws HS-2027, and tries again at the next call. */
  flush(): Promise<void>;
}

interface Kept {
  readonly own: string;
  readonly epoch: number;
  readonly forgotten?: number;
  readonly others: Readonly<Record<NodeId, string>>;
}

const MAX_BYTES = 64 * 1024;

/** In a file: a member that was seen stays known when this node starts again. */
export async function durableLives(path: string, random: Random): Promise<Lives> {
  const bytes = await readDurable(path, MAX_BYTES);
  const kept =
    bytes === null ? null : (parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 3, source: path }) as unknown as Kept);
  const start = kept ?? { own: toHex(random.bytes(16)), epoch: 0, others: {} };
  if (kept === null) await writeDurably(path, canonicalJsonBytes({ ...start }));
  return new KeptLives(start, (now) => replaceDurably(path, canonicalJsonBytes({ ...now })));
}

/** For clusters that live no longer than their process. */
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
    // Together with those that this turn still brings. A failure is told to the next flush of the log.
    queueMicrotask(() => void this.flush().catch(() => {}));
  }
}
