import { errorFrom, type HyperSyncError } from '@hypersync/base';
import type { StateEntry, TypedValue } from '@hypersync/interface';
import {
  aroundReserved,
  rangeContains,
  type KeyChange,
  type KeyRange,
  type KeyWatchBatch,
  type KeyWatchRequest,
} from '@hypersync/kv-model';
import type { PacedWatch } from '@hypersync/network';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { ChangeQueue } from './change-queue.ts';
import { keyEntryOf } from './keys.ts';
import type { StateRequests } from './state-requests.ts';

type Phase =
  | { readonly kind: 'starting' | 'open' | 'closed' }
  | { readonly kind: 'failed'; readonly error: HyperSyncError };

const END = { done: true, value: undefined } as const;

/** The changes to a range of keys under a keyed mechanism, in the order in which this member applies them. */
export class KeyedWatch implements PacedWatch<KeyWatchBatch> {
  readonly #ranges: readonly KeyRange[];
  readonly #progressMs: number;
  readonly #state: StateRequests;
  readonly #onEnd: () => void;
  readonly #notifier = new ChangeNotifier();
  #queue = new ChangeQueue();
  #phase: Phase = { kind: 'starting' };
  #progressAt = 0;

  constructor(request: KeyWatchRequest, state: StateRequests, onEnd: () => void) {
    this.#ranges = aroundReserved(request) ?? [request];
    this.#progressMs = request.progressMs || Number.POSITIVE_INFINITY;
    this.#state = state;
    this.#onEnd = onEnd;
  }

  get bufferedBytes(): number {
    return this.#queue.bytes;
  }

  covers(key: Uint8Array): boolean {
    return this.#ranges.some((range) => rangeContains(range, key));
  }

  push(key: string, values: readonly TypedValue[] | null): void {
    this.#queue.push(key, values);
    this.#notifier.notify();
  }

  fail(error: HyperSyncError): void {
    if (this.#phase.kind === 'starting' || this.#phase.kind === 'open') this.#end({ kind: 'failed', error });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async ready(): Promise<boolean> {
    const hasEvent = (): boolean => this.#phase.kind !== 'open' || this.#queue.bytes > 0;
    await this.#notifier.until(hasEvent, this.#progressAt - performance.now());
    if (this.#phase.kind === 'failed') throw this.#phase.error;
    return this.#phase.kind !== 'closed';
  }

  async poll(): Promise<KeyWatchBatch | null> {
    if (this.#phase.kind === 'starting') {
      this.#phase = { kind: 'open' };
      return this.#report([]);
    }

    try {
      const entries = await this.#queue.take(async (key) => (await this.#state.get(key)).result.values);
      const isDue = entries.length > 0 || performance.now() >= this.#progressAt;
      return isDue && this.#phase.kind === 'open' ? this.#report(entries) : null;
    } catch (thrown) {
      this.fail(errorFrom(thrown));
      return null;
    }
  }

  async next(): Promise<IteratorResult<KeyWatchBatch>> {
    while (await this.ready()) {
      const value = await this.poll();
      if (value !== null) return { done: false, value };
    }
    return END;
  }

  async return(): Promise<IteratorResult<KeyWatchBatch>> {
    this.#end({ kind: 'closed' });
    return END;
  }

  #report(entries: readonly StateEntry[]): KeyWatchBatch {
    this.#progressAt = performance.now() + this.#progressMs;
    return { changes: entries.map(changeOf), revision: 0 };
  }

  #end(phase: Phase): void {
    this.#phase = phase;
    this.#queue = new ChangeQueue();
    this.#onEnd();
    this.#notifier.notify();
  }
}

function changeOf(entry: StateEntry): KeyChange {
  return { type: entry.values.length === 0 ? 'delete' : 'put', entry: keyEntryOf(entry) };
}
