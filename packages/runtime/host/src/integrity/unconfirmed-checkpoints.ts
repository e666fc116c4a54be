import type { LogPosition } from '@hypersync/kv-model';
import type { Checkpoint } from '@hypersync/state';

/** How long a checkpoint may stay unconfirmed before it calls for a comparison of digests. */
const CONFIRMATION_MS = 2000;

interface Entry {
  readonly checkpoint: Checkpoint;
  readonly release: () => void;
  readonly overdueAt: number;
  /** Whether `takeOverdue` has reported this checkpoint. */
  isReported: boolean;
}

/** The checkpoints of this node that no peer is known to share yet, oldest first. */
export class UnconfirmedCheckpoints {
  readonly #limit: number;
  readonly #entries: Entry[] = [];
  /** The newest checkpoint that was released. */
  lastReleased: Checkpoint | null = null;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#entries.length;
  }

  hasHead(hash: string): boolean {
    return this.#entries.some(({ checkpoint }) => checkpoint.head.hash === hash);
  }

  /** Resolves when the checkpoint is released. Beyond the limit, the oldest is released without confirmation. */
  add(checkpoint: Checkpoint): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#entries.push({
      checkpoint,
      release: resolve,
      overdueAt: performance.now() + CONFIRMATION_MS,
      isReported: false,
    });
    this.#release(this.size - this.#limit);
    return promise;
  }

  /** Whether a checkpoint has become overdue since the last call. */
  takeOverdue(): boolean {
    const overdue = this.#entries.filter(({ overdueAt, isReported }) => !isReported && overdueAt <= performance.now());
    for (const entry of overdue) entry.isReported = true;
    return overdue.length > 0;
  }

  releaseUpTo({ epoch, index }: LogPosition): void {
    const isCovered = ({ checkpoint }: Entry): boolean =>
      checkpoint.epoch < epoch || (checkpoint.epoch === epoch && checkpoint.index <= index);
    this.#release(this.#entries.findLastIndex(isCovered) + 1);
  }

  releaseAll(): void {
    this.#release(this.size);
  }

  #release(count: number): void {
    for (const { checkpoint, release } of this.#entries.splice(0, Math.max(0, count))) {
      this.lastReleased = checkpoint;
      release();
    }
  }
}
