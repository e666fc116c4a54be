import { keyAfter, type KeyWatchBatch, type KeyWatchRequest } from '@hypersync/kv-model';
import { mapWatch } from './abort.ts';
import { entryOf, keyBytes, rangeOf, type Entry, type Key, type Keys } from './keys.ts';
import type { CommandOptions, RequestOptions, StoreAccess } from './store-access.ts';
import { op, Transaction, type PutOptions } from './transaction.ts';
import type { Writable } from './value.ts';

export interface GetOptions extends RequestOptions {
  /** Reads the keys as they were at this revision. By default it is the current one. */
  readonly revision?: number | undefined;
}

export interface ListOptions extends GetOptions {
  /** The most entries to return in all. By default there is no limit. */
  readonly limit?: number | undefined;
  /** The most entries to fetch with one request. By default the node's limits apply. */
  readonly pageSize?: number | undefined;
  /** Returns empty values. */
  readonly keysOnly?: boolean | undefined;
}

/** Entries in the order of their keys. */
export interface Listing {
  readonly entries: readonly Entry[];
  /** Whether the range has further keys. */
  readonly more: boolean;
  /** The revision at which the keys were read; 0 if the mechanism has no revisions. Watch from the next one. */
  readonly revision: number;
}

export interface KeyWatchOptions extends Pick<KeyWatchRequest, 'revision' | 'previous' | 'progressMs'> {
  /** Ends the watch without an error. */
  readonly signal?: AbortSignal | undefined;
}

export interface Change {
  readonly type: 'put' | 'delete';
  /** For a delete, only `key` and `modRevision` are meaningful. */
  readonly entry: Entry;
  /** The entry that was replaced, if the watch asked for it. */
  readonly previous?: Entry | undefined;
}

/** A batch of a key watch. */
export interface Changes extends Pick<KeyWatchBatch, 'revision'> {
  readonly changes: readonly Change[];
}

/** Keys deleted by one request. Smaller steps hold up other writes for less time. */
const DELETE_STEP = 10_000;

/** The keys of the built-in store or of a keyed mechanism. All methods throw like `Client.execute`. */
export class KeyValueStore {
  readonly #store: StoreAccess;

  /** @private */
  constructor(store: StoreAccess) {
    this.#store = store;
  }

  /** Returns the entry of a key, or undefined if it does not exist. */
  async get(key: Key, options: GetOptions = {}): Promise<Entry | undefined> {
    const request = { type: 'range', key: keyBytes(key), revision: options.revision } as const;
    return (await this.#store.execute(request, options)).entries.map(entryOf)[0];
  }

  /** Returns the entries of a range, all as of one revision. Use `pages` if they may not fit in memory. */
  async list(keys: Keys, options: ListOptions = {}): Promise<Listing> {
    const pages: Listing[] = [];
    for await (const page of this.pages(keys, options)) pages.push(page);
    return { ...pages.at(-1)!, entries: pages.flatMap(({ entries }) => entries) };
  }

  /**
   * Yields the entries of a range in at least one page, all as of the revision of the first.
   * @throws HS-2401 if that revision is compacted before the last page is read.
   */
  async *pages(keys: Keys, options: ListOptions = {}): AsyncGenerator<Listing, void> {
    const { keysOnly, pageSize } = options;
    let { revision } = options;
    let range = rangeOf(keys);
    for (let left = options.limit || Number.MAX_SAFE_INTEGER; ;) {
      const limit = Math.min(left, pageSize || left);
      const page = await this.#store.execute({ type: 'range', ...range, revision, keysOnly, limit }, options);
      revision ||= page.revision;
      left -= page.entries.length;
      yield { entries: page.entries.map(entryOf), more: page.more, revision };
      const last = page.entries.at(-1);
      if (!page.more || left <= 0 || last === undefined) return;
      range = { ...range, key: keyAfter(last.key) };
    }
  }

  /** Counts the keys of a range without transferring them. */
  async count(keys: Keys, options: GetOptions = {}): Promise<{ readonly count: number; readonly revision: number }> {
    const request = { type: 'range', ...rangeOf(keys), revision: options.revision } as const;
    const page = await this.#store.execute({ ...request, limit: 1, keysOnly: true, count: true }, options);
    return { count: page.count ?? 0, revision: options.revision || page.revision };
  }

  /** Writes a key, and returns the revision of the write. */
  async put(
    key: Key,
    value: Writable,
    options: PutOptions & CommandOptions = {},
  ): Promise<{ readonly revision: number; readonly previous: Entry | undefined }> {
    const { revision, previous } = await this.#store.execute(op.put(key, value, options), options);
    return { revision, previous: previous && entryOf(previous) };
  }

  /**
   * Deletes a key or a range. Up to 10,000 keys are deleted atomically. A larger range takes several revisions, and an
   * error may leave a part of it. Without total order, the keys are deleted one by one.
   */
  async delete(
    keys: Keys,
    options: CommandOptions = {},
  ): Promise<{ readonly deleted: number; readonly revision: number }> {
    const request = { type: 'delete', ...rangeOf(keys), limit: DELETE_STEP } as const;
    for (let deleted = 0; ;) {
      const step = await this.#store.execute(request, options);
      deleted += step.deleted;
      if (!step.more) return { deleted, revision: step.revision };
    }
  }

  /** Starts to build a transaction from `compare` and `op`. */
  txn(): Transaction {
    return new Transaction(this.#store);
  }

  /** Discards the history before a revision, and returns the current one. Requires the admin role. */
  async compact(revision: number, options: CommandOptions = {}): Promise<{ readonly revision: number }> {
    return { revision: (await this.#store.execute({ type: 'compact', revision }, options)).revision };
  }

  /** Streams the changes to a key or a range, like `Client.watchKeys`. */
  watch(keys: Keys, { signal, ...options }: KeyWatchOptions = {}): AsyncIterableIterator<Changes> {
    return mapWatch(this.#store.watchKeys({ ...options, ...rangeOf(keys) }), changesOf, signal);
  }
}

function changesOf(batch: KeyWatchBatch): Changes {
  const changes = batch.changes.map(({ type, entry, previous }) => ({
    type,
    entry: entryOf(entry),
    ...(previous && { previous: entryOf(previous) }),
  }));
  return { changes, revision: batch.revision };
}
