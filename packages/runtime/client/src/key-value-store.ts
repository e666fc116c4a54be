import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { type OptionRules } from '@hypersync/base/options';
import { keyAfter, type DeleteRequest, type KeyRange, type KeyRequest, type KeyWatchBatch } from '@hypersync/kv-model';
import type { KeyWatchRequest, PutRequest, StoreResponse, TxnRequest } from '@hypersync/kv-model';
import { mapWatch } from './abort.ts';
import { invalidArgument } from './arguments/complaints.ts';
import { checkCallOptions, COMMAND, QUERY } from './arguments/options.ts';
import { asUncertain } from './errors.ts';
import { entryOf, keyBytes, rangeOf, rangeToDelete, type Entry, type Key, type Keys } from './keys.ts';
import type { Leases } from './leases.ts';
import { WRITE_WITH_RECEIPT, type WriteOptions, type Written } from './requests/values.ts';
import type { CommandOptions, ReceiptOptions, RequestOptions, StoreAccess } from './store-access.ts';
import { PUT_OPERATION, putOperation, receiptIn, Transaction, type PutOptions } from './transaction.ts';
import { comparisonOf, OMITTED_VALUE, Value, type Writable } from './value.ts';

/** The options of `kv.get` and `kv.count`. */
export interface GetOptions extends RequestOptions {
  /** Reads the keys as they were at this revision. By default it is the current one. */
  readonly revision?: number | undefined;
}

/** The options of `kv.list` and `kv.pages`. */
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

/** The options of `kv.watch`. */
export interface KeyWatchOptions
  extends Pick<KeyWatchRequest, 'revision' | 'previous' | 'progressMs'>, CommandOptions {}

/** The options of `kv.put`. */
export interface KeyPutOptions extends PutOptions, WriteOptions, ReceiptOptions {
  /** Deletes the key after this many seconds, by attaching it to a new lease that nobody renews. */
  readonly ttlSeconds?: number | undefined;
}

/** A change to one key, as a watch reports it. */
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

/**
 * The result of `kv.put`. `success` and `current` are present only with the option `expected`, and mean the same as for
 * `propose`.
 */
export interface KeyPutResult extends Partial<Pick<Written<unknown>, 'success' | 'current'>> {
  readonly revision: number;
  readonly previous: Entry | undefined;
  /** Present with the option `receipt`. */
  readonly receipt?: Uint8Array;
}

/** The result of `kv.delete`. `success` and `current` are as in {@link KeyPutResult}. */
export interface KeyDeleteResult extends Partial<Pick<Written<unknown>, 'success' | 'current'>> {
  readonly deleted: number;
  readonly revision: number;
  /** Present with the option `receipt`. */
  readonly receipt?: Uint8Array;
}

/** Keys deleted by one request. Smaller steps hold up other writes for less time. */
const DELETE_STEP = 10_000;

const onRevokeFailed = bestEffortErrorHandler('Revoking an unused lease');

const GET: OptionRules<GetOptions> = { revision: 'number?', ...QUERY };
const LIST: OptionRules<ListOptions> = { limit: 'positive?', pageSize: 'positive?', keysOnly: 'boolean?', ...GET };
const WATCH: OptionRules<KeyWatchOptions> = {
  revision: 'number?',
  previous: 'boolean?',
  progressMs: 'number?',
  ...COMMAND,
};
const PUT: OptionRules<KeyPutOptions> = { ttlSeconds: 'any', ...PUT_OPERATION, ...WRITE_WITH_RECEIPT };

/** The keys of the built-in store or of a keyed mechanism. All methods throw like `Client.execute`. */
export class KeyValueStore {
  readonly #store: StoreAccess;
  readonly #leases: Leases;

  /** @internal */
  constructor(store: StoreAccess, leases: Leases) {
    this.#store = store;
    this.#leases = leases;
  }

  /** Returns the entry of a key, or undefined if it does not exist. */
  async get(key: Key, options: GetOptions = {}): Promise<Entry | undefined> {
    const common = checkCallOptions('kv.get', options, GET);
    const request = { type: 'range', key: keyBytes(key), revision: options.revision } as const;
    return (await this.#store.execute(request, common)).entries.map(entryOf)[0];
  }

  /** Returns the entries of a range, all as of one revision. Use `pages` if they may not fit in memory. */
  async list(keys: Keys, options: ListOptions = {}): Promise<Listing> {
    checkCallOptions('kv.list', options, LIST);
    const pages: Listing[] = [];
    for await (const page of this.pages(keys, options)) pages.push(page);
    return { ...pages.at(-1)!, entries: pages.flatMap(({ entries }) => entries) };
  }

  /**
   * Yields the entries of a range in at least one page, all as of the revision of the first.
   * @throws HS-2401 if that revision is compacted before the last page is read.
   */
  async *pages(keys: Keys, options: ListOptions = {}): AsyncGenerator<Listing, void> {
    const common = checkCallOptions('kv.pages', options, LIST);
    const { keysOnly, pageSize } = options;
    let { revision } = options;
    let range = rangeOf(keys);
    for (let left = options.limit || Number.MAX_SAFE_INTEGER; ;) {
      const limit = Math.min(left, pageSize || left);
      const page = await this.#store.execute({ type: 'range', ...range, revision, keysOnly, limit }, common);
      revision ||= page.revision;
      left -= page.entries.length;
      const entries = page.entries.map(entryOf);
      yield {
        entries: keysOnly === true ? entries.map((entry) => ({ ...entry, value: OMITTED_VALUE })) : entries,
        more: page.more,
        revision,
      };
      const last = page.entries.at(-1);
      if (!page.more || left <= 0 || last === undefined) return;
      range = { ...range, key: keyAfter(last.key) };
    }
  }

  /** Counts the keys of a range without transferring them. */
  async count(keys: Keys, options: GetOptions = {}): Promise<{ readonly count: number; readonly revision: number }> {
    const common = checkCallOptions('kv.count', options, GET);
    const request = { type: 'range', ...rangeOf(keys), revision: options.revision } as const;
    const page = await this.#store.execute({ ...request, limit: 1, keysOnly: true, count: true }, common);
    return { count: page.count ?? 0, revision: options.revision || page.revision };
  }

  /** Writes a key, and returns the revision of the write. With `expected`, check `success` in the result. */
  async put(key: Key, value: Writable, options: KeyPutOptions = {}): Promise<KeyPutResult> {
    const common = checkCallOptions('kv.put', options, PUT);
    const { expected } = comparisonOf(options);
    const request = putOperation(key, value, options);
    if (options.ttlSeconds === undefined) return this.#put(request, expected, common);
    if (request.lease !== undefined)
      throw invalidArgument('kv.put takes either "lease" or "ttlSeconds".', 'A lease has a TTL of its own.');
    const { receipt: _receipt, ...forLease } = common;
    const lease = await this.#leases.create(options.ttlSeconds, forLease);
    const result = await this.#put({ ...request, lease }, expected, common);
    // A caller that polls until a key is free would otherwise fill the store with leases.
    if (result.success === false) await this.#leases.revoke(lease, forLease).catch(onRevokeFailed);
    return result;
  }

  /**
   * Deletes a key or a range. Up to 10,000 keys are deleted atomically. A larger range takes several revisions, and an
   * error may leave a part of it. Without total order, the keys are deleted one by one.
   * Only `{ all: true }` deletes every key. `expected` needs a single key; check `success` in the result.
   * With `receipt`, a range is always deleted in one revision, so it may have at most 50,000 keys.
   */
  async delete(keys: Keys, options: WriteOptions & ReceiptOptions = {}): Promise<KeyDeleteResult> {
    const common = checkCallOptions('kv.delete', options, WRITE_WITH_RECEIPT);
    const { expected } = comparisonOf(options);
    const range = rangeToDelete(keys);
    if (expected === undefined) return this.#deleteRange(range, common);
    if (range.end !== undefined)
      throw invalidArgument('kv.delete takes the option "expected" only with one key.', 'Use a transaction.');
    const response = await this.#store.execute(ifHolds({ type: 'delete', ...range }, expected), common);
    const [result] = response.results;
    return {
      ...comparedIn(response),
      ...receiptIn(response),
      deleted: result?.type === 'delete' ? result.deleted : 0,
      revision: response.revision,
    };
  }

  /** Starts to build a transaction from `compare` and `op`. */
  txn(): Transaction;
  txn(misplaced: object = {}): Transaction {
    checkCallOptions('kv.txn', misplaced, {});
    return new Transaction(this.#store);
  }

  /** Discards the history before a revision, and returns the current one. Requires the admin role. */
  async compact(revision: number, options: CommandOptions = {}): Promise<{ readonly revision: number }> {
    return {
      revision: (await this.#store.execute({ type: 'compact', revision }, checkCallOptions('kv.compact', options)))
        .revision,
    };
  }

  /** Streams the changes to a key or a range, like `Client.watchKeys`. */
  watch(keys: Keys, options: KeyWatchOptions = {}): AsyncIterableIterator<Changes> {
    const common = checkCallOptions('kv.watch', options, WATCH);
    const { revision, previous, progressMs } = options;
    return mapWatch(this.#store.watchKeys({ ...rangeOf(keys), revision, previous, progressMs }, common), changesOf);
  }

  async #put(
    request: PutRequest,
    expected: Uint8Array | null | undefined,
    options: ReceiptOptions,
  ): Promise<KeyPutResult> {
    if (expected === undefined) {
      const { revision, previous, receipt } = await this.#store.execute(request, options);
      const result = { revision, previous: previous && entryOf(previous) };
      return receipt === undefined ? result : { ...result, receipt };
    }
    const response = await this.#store.execute(ifHolds(request, expected), options);
    const [result] = response.results;
    const previous = result?.type === 'put' ? result.previous : undefined;
    return {
      ...comparedIn(response),
      ...receiptIn(response),
      revision: response.revision,
      previous: previous && entryOf(previous),
    };
  }

  async #deleteRange(range: Omit<DeleteRequest, 'type'>, options: ReceiptOptions): Promise<KeyDeleteResult> {
    const limit = options.receipt ? undefined : DELETE_STEP;
    for (let deleted = 0; ;) {
      try {
        const step = await this.#store.execute({ type: 'delete', ...range, limit }, options);
        deleted += step.deleted;
        if (!step.more) return { deleted, revision: step.revision, ...receiptIn(step) };
      } catch (error) {
        throw deleted === 0 ? error : asUncertain(error, `Only ${deleted} keys of the range were deleted.`);
      }
    }
  }
}

/** Wraps a write in a transaction that reads the key instead, unless it holds this value, or for null has none. */
function ifHolds(write: KeyRequest & KeyRange, expected: Uint8Array | null): TxnRequest {
  const { key } = write;
  const condition =
    expected === null
      ? ({ target: 'version', operand: 0 } as const)
      : ({ target: 'value', operand: expected } as const);
  return {
    type: 'txn',
    compare: [{ key, operator: '=', ...condition }],
    success: [write],
    failure: [{ type: 'range', key }],
  };
}

function comparedIn({
  succeeded,
  results: [result],
}: StoreResponse<TxnRequest>): Pick<Written<unknown>, 'success' | 'current'> {
  if (succeeded || result?.type !== 'range') return { success: succeeded };
  const [entry] = result.entries;
  return { success: false, current: entry === undefined ? null : new Value(entry.value) };
}

function changesOf(batch: KeyWatchBatch): Changes {
  const changes = batch.changes.map(({ type, entry, previous }) => ({
    type,
    entry: entryOf(entry),
    ...(previous && { previous: entryOf(previous) }),
  }));
  return { changes, revision: batch.revision };
}
