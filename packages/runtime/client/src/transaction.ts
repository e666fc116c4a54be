import type { Comparison, KeyRequest, KeyResult, PutRequest, TxnRequest } from '@hypersync/kv-model';
import { entryOf, keyBytes, rangeOf, type Entry, type Key, type Keys } from './keys.ts';
import type { CommandOptions, StoreAccess } from './store-access.ts';
import { bytesOf, type Writable } from './value.ts';

export interface PutOptions {
  /** The lease, or its ID, whose end deletes the key. `keep` keeps the key's lease. By default the key has none. */
  readonly lease?: number | { readonly id: number } | 'keep' | undefined;
  /** Returns the entry that was replaced. */
  readonly previous?: boolean | undefined;
}

type Operator = Comparison['operator'];

function compareNumber(target: Exclude<Comparison['target'], 'value'>) {
  return (keys: Keys, operator: Operator, operand: number): Comparison => ({
    ...rangeOf(keys),
    target,
    operator,
    operand,
  });
}

/**
 * The conditions of a transaction. Every key of a range must meet the condition. For a key that does not exist, the
 * numbers are 0 and every comparison of the value fails.
 */
export const compare = {
  value: (keys: Keys, operator: Operator, operand: Writable): Comparison => ({
    ...rangeOf(keys),
    target: 'value',
    operator,
    operand: bytesOf(operand),
  }),
  version: compareNumber('version'),
  createRevision: compareNumber('createRevision'),
  modRevision: compareNumber('modRevision'),
  lease: compareNumber('lease'),
};

/** The operations of a transaction. */
export const op = {
  get: (keys: Keys, options: { readonly limit?: number; readonly keysOnly?: boolean } = {}): KeyRequest => ({
    type: 'range',
    ...rangeOf(keys),
    limit: options.limit,
    keysOnly: options.keysOnly,
  }),
  put: (key: Key, value: Writable, { lease, previous }: PutOptions = {}): PutRequest => ({
    type: 'put',
    key: keyBytes(key),
    value: bytesOf(value),
    lease: typeof lease === 'object' ? lease.id : lease,
    previous,
  }),
  delete: (keys: Keys, options: { readonly previous?: boolean } = {}): KeyRequest => ({
    type: 'delete',
    ...rangeOf(keys),
    previous: options.previous,
  }),
};

export interface TransactionResult {
  /** Whether all conditions held, so that the `success` operations ran. */
  readonly succeeded: boolean;
  /** One result for each operation that ran. */
  readonly results: readonly KeyResult<Entry>[];
  readonly revision: number;
}

/** Builds a transaction. Each method returns a new builder, so one can serve as the start of several. */
export class Transaction {
  readonly #store: StoreAccess;
  /** The transaction as a request, which can also be an operation of another one. */
  readonly request: TxnRequest;

  /** @private */
  constructor(store: StoreAccess, request: TxnRequest = { type: 'txn', compare: [], success: [], failure: [] }) {
    this.#store = store;
    this.request = request;
  }

  /** Adds conditions. */
  if(...comparisons: readonly Comparison[]): Transaction {
    return this.#with({ compare: [...this.request.compare, ...comparisons] });
  }

  /** Adds operations that run if all conditions hold. */
  success(...operations: readonly KeyRequest[]): Transaction {
    return this.#with({ success: [...this.request.success, ...operations] });
  }

  /** Adds operations that run otherwise. */
  failure(...operations: readonly KeyRequest[]): Transaction {
    return this.#with({ failure: [...this.request.failure, ...operations] });
  }

  /** Runs the transaction atomically, under one revision. Throws like `Client.execute`. */
  async commit(options: CommandOptions = {}): Promise<TransactionResult> {
    const { succeeded, results, revision } = await this.#store.execute(this.request, options);
    return { succeeded, results: results.map(resultOf), revision };
  }

  #with(parts: Partial<TxnRequest>): Transaction {
    return new Transaction(this.#store, { ...this.request, ...parts });
  }
}

function resultOf(result: KeyResult): KeyResult<Entry> {
  switch (result.type) {
    case 'range':
      return { ...result, entries: result.entries.map(entryOf) };
    case 'put':
      return { ...result, previous: result.previous && entryOf(result.previous) };
    case 'delete':
      return { ...result, previous: result.previous.map(entryOf) };
    case 'txn':
      return { ...result, results: result.results.map(resultOf) };
  }
}
