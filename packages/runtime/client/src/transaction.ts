import type { Comparison, KeyRequest, KeyResult, PutRequest, TxnRequest } from '@hypersync/kv-model';
import { invalidArgument, warnOnce } from './arguments/complaints.ts';
import { checkOptions, command, type Signature } from './arguments/options.ts';
import { entryOf, keyBytes, rangeOf, rangeToDelete, type Entry, type Key, type Keys } from './keys.ts';
import { leaseIdOf, type LeaseReference } from './lease.ts';
import type { CommandOptions, StoreAccess } from './store-access.ts';
import { bytesOf, operandOf, type Writable } from './value.ts';

/** The options of `op.put`, which `kv.put` takes too. */
export interface PutOptions {
  /** The lease, or its ID, whose end deletes the key. `keep` keeps the key's lease. By default the key has none. */
  readonly lease?: LeaseReference | 'keep' | undefined;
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
    operand: operandOf(operand),
  }),
  version: compareNumber('version'),
  createRevision: compareNumber('createRevision'),
  modRevision: compareNumber('modRevision'),
  lease: (keys: Keys, operator: Operator, operand: LeaseReference): Comparison =>
    compareNumber('lease')(keys, operator, leaseIdOf(operand)),
};

const GET: Signature = { name: 'op.get', options: ['limit', 'keysOnly'], isWrite: false };
const PUT: Signature = { name: 'op.put', options: ['lease', 'previous'], isWrite: true };
const DELETE: Signature = { name: 'op.delete', options: ['previous'], isWrite: true };
const COMMIT = command('commit');

/** The operations of a transaction. */
export const op = {
  get: (keys: Keys, options: { readonly limit?: number; readonly keysOnly?: boolean } = {}): KeyRequest => {
    checkOptions(GET, options);
    return { type: 'range', ...rangeOf(keys), limit: options.limit, keysOnly: options.keysOnly };
  },
  put: (key: Key, value: Writable, options: PutOptions = {}): PutRequest => {
    checkOptions(PUT, options);
    return putOperation(key, value, options);
  },
  delete: (keys: Keys, options: { readonly previous?: boolean } = {}): KeyRequest => {
    checkOptions(DELETE, options);
    return { type: 'delete', ...rangeToDelete(keys), previous: options.previous };
  },
};

/** @internal Like `op.put`, for options that have been checked. */
export function putOperation(key: Key, value: Writable, { lease, previous }: PutOptions): PutRequest {
  const id = typeof lease === 'object' ? leaseIdOf(lease) : lease;
  return { type: 'put', key: keyBytes(key), value: bytesOf(value), lease: id, previous };
}

/** The result of a committed transaction. */
export interface TransactionResult {
  /** Whether all conditions held, so that the `success` operations ran. */
  readonly succeeded: boolean;
  /** One result for each operation that ran. */
  readonly results: readonly KeyResult<Entry>[];
  readonly revision: number;
}

/** What has become of a builder. It is a separate object, so that a builder does not retain earlier requests. */
interface Usage {
  hasUnusedExtension: boolean;
  /** That of the builder which this one extends. */
  readonly base: Usage | null;
}

const CHAIN_HINT = 'if, success and failure return a new transaction, so chain the calls or assign their results.';

/**
 * Builds a transaction. Each method returns a new builder, so one can serve as the start of several. Committing a
 * builder whose extension was never used gives a warning, or fails with HS-2406 if it has no operations.
 */
export class Transaction {
  readonly #store: StoreAccess;
  readonly #request: TxnRequest;
  #usage: Usage = { hasUnusedExtension: false, base: null };

  /** @private */
  constructor(store: StoreAccess, request: TxnRequest = { type: 'txn', compare: [], success: [], failure: [] }) {
    this.#store = store;
    this.#request = request;
  }

  /** The transaction as a request, which can also be an operation of another one. */
  get request(): TxnRequest {
    for (let { base } = this.#usage; base !== null; base = base.base) base.hasUnusedExtension = false;
    return this.#request;
  }

  /** Adds conditions. */
  if(...comparisons: readonly Comparison[]): Transaction {
    return this.#with({ compare: [...this.#request.compare, ...comparisons] });
  }

  /** Adds operations that run if all conditions hold. */
  success(...operations: readonly KeyRequest[]): Transaction {
    return this.#with({ success: [...this.#request.success, ...operations] });
  }

  /** Adds operations that run otherwise. */
  failure(...operations: readonly KeyRequest[]): Transaction {
    return this.#with({ failure: [...this.#request.failure, ...operations] });
  }

  /** Runs the transaction atomically, under one revision. Throws like `Client.execute`. */
  async commit(options: CommandOptions = {}): Promise<TransactionResult> {
    const { request } = this;
    if (this.#usage.hasUnusedExtension) {
      const message = 'The transaction lacks conditions or operations that were added to it.';
      if (request.success.length + request.failure.length === 0) throw invalidArgument(message, CHAIN_HINT);
      warnOnce(`${message} ${CHAIN_HINT}`);
    }
    const { succeeded, results, revision } = await this.#store.execute(request, checkOptions(COMMIT, options));
    return { succeeded, results: results.map(resultOf), revision };
  }

  #with(parts: Partial<TxnRequest>): Transaction {
    const extension = new Transaction(this.#store, { ...this.#request, ...parts });
    extension.#usage = { hasUnusedExtension: false, base: this.#usage };
    this.#usage.hasUnusedExtension = true;
    return extension;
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
