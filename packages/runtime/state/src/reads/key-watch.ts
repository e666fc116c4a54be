import { endOfTurn } from '@hypersync/base/event-loop';
import type { KeyChange, KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import type { Keyspace } from '../kv/keyspace/keyspace.ts';
import { Refusal } from '../kv/model/refusal.ts';
import type { Store } from '../kv/store.ts';
import { Watcher, type RecordBatch, type WatcherOptions } from '../kv/watches/watchers.ts';
import type { StoredEntry } from './held-log.ts';
import type { Pacer } from './pacer.ts';
import type { StoreReader } from './store-reader.ts';

/** What a watch takes from its node. */
export interface KeyWatchDeps extends WatcherOptions {
  /** Throws if the node has ended or its epoch has no store. */
  readonly store: () => Store;
  /** Resolves once the node has applied everything that was decided before the call. */
  readonly barrier: () => Promise<void>;
  /** Whether the node is in touch with the cluster. If not, it must not claim that nothing has changed. */
  readonly isCurrent: () => boolean;
  /** Whether `poll` may return objects that other watches return too. */
  readonly sharesChanges: boolean;
  readonly pacer: Pacer;
  readonly ended: () => void;
}

type Read<Change> = (watcher: Watcher, keyspace: Keyspace) => Batch<Change>;

interface Batch<Change> {
  readonly changes: readonly Change[];
  readonly revision: number;
}

const readCopies: Read<KeyChange> = (watcher, keyspace) => watcher.next(keyspace);
const readShared: Read<KeyChange> = (watcher, keyspace) => watcher.nextShared(keyspace);

const NEVER = Number.POSITIVE_INFINITY;
const END = { done: true, value: undefined } as const;

/** One watch of a range of keys. It is not an async generator, because a generator cannot be ended while it awaits. */
export class KeyWatch implements AsyncIterableIterator<KeyWatchBatch> {
  readonly #request: KeyWatchRequest;
  readonly #deps: KeyWatchDeps;
  #watcher: Watcher | null = null;
  #unregister: () => void = () => {};
  #resume: () => void = () => {};
  #isEnded = false;
  /** The revision of the empty batch that confirms the start, until that has been returned. */
  #startedAt: number | null = null;
  /** When a batch without changes is due; null until the wait for the next batch begins. */
  #dueAt: number | null = null;

  constructor(request: KeyWatchRequest, deps: KeyWatchDeps) {
    this.#request = request;
    this.#deps = deps;
  }

  /** Whether `next` has returned every change up to the node's current revision. */
  get isSynced(): boolean {
    return !this.#isEnded && this.#watcher?.isBehind === false;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Calls must not overlap. */
  async next(): Promise<IteratorResult<KeyWatchBatch>> {
    // A consumer that never waits for I/O would otherwise take all changes of a large delete in one turn.
    if (this.#watcher?.isBehind === true) await endOfTurn();
    while (await this.ready()) {
      const value = await this.poll();
      if (value !== null) return { done: false, value };
    }
    return END;
  }

  /** Starts the watch, or waits until a poll may find something. Returns false once the watch has ended. */
  async ready(): Promise<boolean> {
    const watcher = this.#watcher;
    try {
      if (watcher !== null)
        for (let wait = this.#nextWait(watcher); wait !== null; wait = this.#nextWait(watcher)) await wait;
      else if (!this.#isEnded) await this.#start();
    } catch (thrown) {
      this.#fail(thrown);
    }
    return !this.#isEnded;
  }

  /** Returns the next batch, or null if there is none yet. */
  poll(): Promise<KeyWatchBatch | null> {
    return this.#poll(this.#deps.sharesChanges ? readShared : readCopies).catch(this.#fail);
  }

  /** Returns at once the queued changes that fit into `maxBytes`, or null if the caller has to poll instead. */
  takeSmall(maxBytes: number): KeyWatchBatch | null {
    if (this.#isEnded || this.#watcher === null || this.#startedAt !== null) return null;
    try {
      const store = this.#deps.store();
      const limit = store.isBusy || !store.isUsable ? 0 : this.#watcher.countWithin(maxBytes);
      if (limit === 0) return null;
      this.#dueAt = null;
      return this.#watcher.nextShared(store.state.keyspace, limit);
    } catch (thrown) {
      return this.#fail(thrown);
    }
  }

  /** Like `poll`, but returns records whose values can be read in parts. */
  pollEntries(reader: () => StoreReader): Promise<RecordBatch<StoredEntry> | null> {
    return this.#poll((watcher, keyspace) => watcher.nextRecords(keyspace, reader().follow)).catch(this.#fail);
  }

  async return(): Promise<IteratorResult<KeyWatchBatch>> {
    this.#isEnded = true;
    this.#unregister();
    this.#deps.ended();
    this.wake();
    return END;
  }

  readonly wake = (): void => this.#resume();

  readonly #fail = (thrown: unknown): never => {
    void this.return();
    throw thrown instanceof Refusal ? thrown.toError() : thrown;
  };

  async #start(): Promise<void> {
    await this.#deps.barrier();
    if (this.#isEnded) return;
    const store = this.#deps.store();
    const { state, historyStart } = store.state.keyspace;
    const first = this.#request.revision || state.revision + 1;
    if (first > state.revision + 1) throw new Refusal('future', state.revision);
    if (first < historyStart) throw new Refusal('compacted', historyStart);
    this.#watcher = new Watcher(this.#request, first - 1, this.wake, this.#deps);
    this.#unregister = store.watchers.add(this.#watcher);
    this.#startedAt = first - 1;
    // There is nothing to find in the log, so this makes the watcher up to date without a poll.
    if (first > state.revision && !store.isBusy) this.#watcher.next(store.state.keyspace);
  }

  /** Returns what to wait for before asking again, or null if the watch should be polled or has ended. */
  #nextWait(watcher: Watcher): Promise<void> | null {
    if (this.#isEnded || this.#startedAt !== null) return null;
    this.#dueAt ??= this.#nextDueAt();
    const store = this.#deps.store();
    if (store.isBusy) return this.#untilIdle(store);
    // A store that has failed throws its error when it is polled.
    if (!store.isLoading && (watcher.isBehind || !store.isUsable)) return null;
    if (this.#dueAt === NEVER) return this.#sleep(NEVER);
    if (this.#isDue) {
      if (!store.isLoading && this.#deps.isCurrent()) return null;
      this.#dueAt = this.#nextDueAt();
    }
    return this.#sleep(this.#dueAt - performance.now());
  }

  #nextDueAt(): number {
    const { progressMs } = this.#request;
    return progressMs ? performance.now() + progressMs : NEVER;
  }

  get #isDue(): boolean {
    return this.#dueAt !== null && performance.now() >= this.#dueAt;
  }

  async #poll<Change>(read: Read<Change>): Promise<Batch<Change> | null> {
    const revision = this.#startedAt;
    this.#startedAt = null;
    if (revision !== null) return { changes: [], revision };
    let batch = await this.#deps.pacer.run(() => this.#tryRead(read));
    // The store is idle only briefly between long commands, so there is no time to wait for another turn.
    while (batch === 'busy') {
      await this.#untilIdle(this.#deps.store());
      batch = this.#tryRead(read);
    }
    return batch;
  }

  #tryRead<Change>(read: Read<Change>): Batch<Change> | 'busy' | null {
    if (this.#isEnded || this.#watcher === null) return null;
    const store = this.#deps.store();
    if (store.isBusy) return 'busy';
    if (store.isLoading) return null;
    const batch = read(this.#watcher, store.state.keyspace);
    if (batch.changes.length === 0 && !(this.#isDue && this.#deps.isCurrent())) return null;
    this.#dueAt = null;
    return batch;
  }

  #untilIdle(store: Store): Promise<void> {
    return Promise.race([store.untilIdle(), this.#sleep(NEVER)]);
  }

  #sleep(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#resume = resolve;
    if (ms === NEVER) return promise;
    const timer = setTimeout(resolve, Math.max(0, Math.ceil(ms)));
    this.#resume = () => {
      clearTimeout(timer);
      resolve();
    };
    return promise;
  }
}
