import type { LogPosition } from '@hypersync/kv-model';
import type { Checkpoint } from '@hypersync/state';

/** How long a checkpoint may stay unconfirmed before it calls for a comparison of digests. */
const CONFIRMATION_MS = 2000;

interface Entry {
  /** An inline snapshot has only a position. */
  readonly checkpoint: Checkpoint | LogPosition;
  readonly release: () => void;
  readonly overdueAt: number;
  /** Whether `takeOverdue` has reported this checkpoint. */
  isReported: boolean;
}

export function isAtOrBefore(one: LogPosition, other: LogPosition): boolean {
  return one.epoch < other.epoch || (one.epoch === other.epoch && one.index <= other.index);
}

/** The checkpoints of this node that the other members have not confirmed yet, oldest first. */
export class UnconfirmedCheckpoints {
  #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  get hasOverdue(): boolean {
    return this.#entries[0]?.isReported === true;
  }

  hasHead(hash: string): boolean {
    return this.#entries.some(({ checkpoint }) => 'head' in checkpoint && checkpoint.head.hash === hash);
  }

  /** Resolves when the checkpoint is released, and never if it is dropped. */
  add(checkpoint: Checkpoint | LogPosition, waitMs: number = CONFIRMATION_MS): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#entries.push({ checkpoint, release: resolve, overdueAt: performance.now() + waitMs, isReported: false });
    return promise;
  }

  /** Whether a checkpoint has become overdue since the last call. */
  takeOverdue(): boolean {
    const overdue = this.#entries.filter(({ overdueAt, isReported }) => !isReported && overdueAt <= performance.now());
    for (const entry of overdue) entry.isReported = true;
    return overdue.length > 0;
  }

  releaseUpTo(position: LogPosition): void {
    for (const { checkpoint, release } of this.#entries) if (isAtOrBefore(checkpoint, position)) release();
    this.drop((checkpoint) => isAtOrBefore(checkpoint, position));
  }

  drop(isObsolete: (position: LogPosition) => boolean): void {
    this.#entries = this.#entries.filter(({ checkpoint }) => !isObsolete(checkpoint));
  }
}
