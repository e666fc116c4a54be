import { invariant, type StateWriter } from '@hypersync/consensus-kit';
import type { Decided } from './messages.ts';

/** A decided block with its position in the operation log. */
export interface LogEntry extends Decided {
  /** Index of the last decision in or before this block. */
  readonly endIndex: number;
}

/** The decided blocks since the last snapshot, one per height. */
export class DecidedLog {
  /** The height before the first entry. */
  #base: number;
  #entries: LogEntry[] = [];

  constructor(base: number) {
    this.#base = base;
  }

  get base(): number {
    return this.#base;
  }

  get size(): number {
    return this.#entries.length;
  }

  get entries(): readonly LogEntry[] {
    return this.#entries;
  }

  /** Returns the blocks above `height`, which must not be below the base. */
  after(height: number): readonly LogEntry[] {
    return this.#entries.slice(height - this.#base);
  }

  at(height: number): LogEntry | undefined {
    return this.#entries[height - this.#base - 1];
  }

  push(entry: LogEntry): void {
    const { height } = entry.block.header;
    const last = this.#base + this.size;
    invariant(height === last + 1, 'heights are decided once and in order', { height, last });
    invariant(entry.commit.type === 'precommit', 'only precommits decide a block', { height });
    this.#entries.push(entry);
  }

  /** Discards the blocks up to and including `height`. */
  trim(height: number): void {
    const count = Math.min(this.#entries.length, height - this.#base);
    if (count <= 0) return;
    this.#entries.splice(0, count);
    this.#base += count;
  }

  clone(): DecidedLog {
    const copy = new DecidedLog(this.#base);
    copy.#entries = [...this.#entries];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#base, this.#entries.map(({ block, commit }) => [block.id, commit.round])]);
  }
}
