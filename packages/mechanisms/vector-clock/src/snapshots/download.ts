import { equalVectors, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { MAX_STATE_BYTES, sizeOf, type Sibling, type Snapshot } from '../dotted-store.ts';
import type { MessageOf } from '../wire.ts';

/** The wait for a chunk doubles with each retry, to allow for slow links. After the last, the download is given up. */
const FIRST_WAIT: Micros = 200_000;
const MAX_RETRIES = 4;

interface Source {
  readonly peer: number;
  readonly id: number;
  /** What this member had delivered at the start, or null if it has no state. */
  readonly has: Vector | null;
  /** The events that the peer no longer retains. The download is needless once they have arrived from elsewhere. */
  readonly floor: Vector;
}

/** Fetches a peer's snapshot chunk by chunk. Nothing is applied before the end, because a part matches no vector. */
export class Download {
  readonly source: Source;
  #vector: Vector | null = null;
  #siblings = new Map<string, readonly Sibling[]>();
  #offset = 0;
  #bytes = 0;
  #retries = 0;
  #askedAt: Micros;

  constructor(now: Micros, source: Source) {
    this.source = source;
    this.#askedAt = now;
  }

  get request(): MessageOf<'fetch'> {
    return { type: 'fetch', id: this.source.id, offset: this.#offset, has: this.source.has };
  }

  get deadline(): Micros {
    return this.#askedAt + FIRST_WAIT * (1 << this.#retries);
  }

  awaits(peer: number, { id, offset }: MessageOf<'chunk'>): boolean {
    return peer === this.source.peer && id === this.source.id && offset === this.#offset;
  }

  /** Stages the awaited chunk. Returns the snapshot if that was the last. */
  receive(now: Micros, { vector, items, more }: MessageOf<'chunk'>): Snapshot | 'more' | 'failed' {
    this.#vector ??= vector;
    for (const { key, sibling } of items) {
      this.#siblings.set(key, (this.#siblings.get(key) ?? []).concat([sibling]));
      this.#bytes += sizeOf(key, [sibling]);
    }
    this.#offset += items.length;
    this.#askedAt = now;
    this.#retries = 0;
    // Each writer may have filled its own store before they merged.
    if (!equalVectors(vector, this.#vector) || this.#bytes > (vector.length + 1) * MAX_STATE_BYTES) return 'failed';
    return more ? 'more' : { vector, siblings: this.#siblings };
  }

  /** Records a retry. Returns false if the peer has been silent for too long. */
  retry(now: Micros): boolean {
    this.#askedAt = now;
    this.#retries++;
    return this.#retries <= MAX_RETRIES;
  }

  clone(): Download {
    const copy = new Download(this.#askedAt, this.source);
    copy.#vector = this.#vector;
    copy.#siblings = new Map(this.#siblings);
    copy.#offset = this.#offset;
    copy.#bytes = this.#bytes;
    copy.#retries = this.#retries;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([{ ...this.source }, this.#vector, this.#offset, this.#bytes, this.#retries, this.#askedAt]);
  }
}
