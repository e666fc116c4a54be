import { type OptionRules } from '@hypersync/base/options';
import type { Comparison, KeyRequest, KeyResult, PutRequest, TxnRequest } from '@hypersync/kv-model';
import { invalidArgument } from './arguments/complaints.ts';
import { checkCallOptions, RECEIPT } from './arguments/options.ts';
import { entryOf, keyBytes, rangeOf, rangeToDelete, type Entry, type Key, type Keys } from './keys.ts';
import { leaseIdOf, type LeaseReference } from './lease.ts';
import type { ReceiptOptions, StoreAccess } from './store-access.ts';
import { OMITTED_VALUE, bytesOf, type Writable } from './value.ts';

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
  value: (keys: Keys, operator: Operator, operand: Writable): Comparison => {
    if (typeof operand === 'number' && (operator === '<' || operator === '>'))
      throw invalidArgument(
        `A value cannot be compared with a number by ${operator}, because values compare as bytes, where 9 is greater than 50.`,
        'Store and compare strings that are padded to one width, or read the value and compare its modRevision.',
      );
    return { ...rangeOf(keys), target: 'value', operator, operand: bytesOf(operand) };
  },
  version: compareNumber('version'),
  createRevision: compareNumber('createRevision'),
  modRevision: compareNumber('modRevision'),
  lease: (keys: Keys, operator: Operator, operand: LeaseReference): Comparison =>
    compareNumber('lease')(keys, operator, leaseIdOf(operand)),
};

const GET: OptionRules<NonNullable<Parameters<typeof op.get>[1]>> = { limit: 'positive?', keysOnly: 'boolean?' };
const DELETE: OptionRules<NonNullable<Parameters<typeof op.delete>[1]>> = { previous: 'boolean?' };
export const PUT_OPERATION: OptionRules<PutOptions> = { lease: 'any', previous: 'boolean?' };

/** The operations of a transaction. */
export const op = {
  get: (keys: Keys, options: { readonly limit?: number; readonly keysOnly?: boolean } = {}): KeyRequest => {
    checkCallOptions('op.get', options, GET);
    return { type: 'range', ...rangeOf(keys), limit: options.limit, keysOnly: options.keysOnly };
  },
  put: (key: Key, value: Writable, options: PutOptions = {}): PutRequest => {
    checkCallOptions('op.put', options, PUT_OPERATION);
    return putOperation(key, value, options);
  },
  delete: (keys: Keys, options: { readonly previous?: boolean } = {}): KeyRequest => {
    checkCallOptions('op.delete', options, DELETE);
    return { type: 'delete', ...rangeToDelete(keys), previous: options.previous };
  },
};

/** Like `op.put`, for options that have been checked. */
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
  /** Present with the option `receipt`. */
  readonly receipt?: Uint8Array;
}

/**
 * Builds a transaction. Each method returns a new builder, and leaves the old one as it is. A builder that was neither
 * extended nor committed holds parts that would be lost, so no other builder from the same `kv.txn()` can then be
 * committed. Awaiting a builder without `commit` fails too. Both errors are HS-2406.
 */
export class Transaction {
  readonly #store: StoreAccess;
  readonly #request: TxnRequest;
  /** The builders from the same `kv.txn()` that have been neither extended nor used. They all share this set. */
  #unused = new Set<Transaction>();

  /** @internal */
  constructor(store: StoreAccess, request: TxnRequest = { type: 'txn', compare: [], success: [], failure: [] }) {
    this.#store = store;
    this.#request = request;
  }

  /** The transaction as a request, which can also be an operation of another one. */
  get request(): TxnRequest {
    this.#unused.delete(this);
    if (this.#unused.size === 0) return this.#request;
    throw invalidArgument(
      'The transaction lacks conditions or operations that were added to it.',
      'if, success and failure return a new transaction, so chain the calls or assign their results. To prepare several transactions at once, start each with kv.txn().',
    );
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
  async commit(options: ReceiptOptions = {}): Promise<TransactionResult> {
    const { request } = this;
    const answer = await this.#store.execute(request, checkCallOptions('commit', options, RECEIPT));
    return {
      succeeded: answer.succeeded,
      results: resultsOf(request, answer),
      revision: answer.revision,
      ...receiptIn(answer),
    };
  }

  /** @internal Makes `await` fail, because it would otherwise return the builder as if the transaction had run. */
  // oxlint-disable-next-line unicorn/no-thenable
  then(_resolve: unknown, reject: (error: Error) => void): void {
    const hint = 'End the chain with commit(). An async function cannot return a transaction that is not committed.';
    reject(invalidArgument('The transaction was awaited without commit(), so it has not run.', hint));
  }

  #with(parts: Partial<TxnRequest>): Transaction {
    const extension = new Transaction(this.#store, { ...this.#request, ...parts });
    this.#unused.delete(this);
    extension.#unused = this.#unused.add(extension);
    return extension;
  }
}

/** Returns the property `receipt` of a response, if it has one. */
export function receiptIn({ receipt }: { readonly receipt?: Uint8Array }): { readonly receipt?: Uint8Array } {
  return receipt === undefined ? {} : { receipt };
}

function resultsOf(
  { success, failure }: TxnRequest,
  { succeeded, results }: { readonly succeeded: boolean; readonly results: readonly KeyResult[] },
): readonly KeyResult<Entry>[] {
  return results.map((result, i) => resultOf((succeeded ? success : failure)[i]!, result));
}

function resultOf(operation: KeyRequest, result: KeyResult): KeyResult<Entry> {
  switch (result.type) {
    case 'range': {
      const omitted = operation.type === 'range' && operation.keysOnly === true ? { value: OMITTED_VALUE } : {};
      return { ...result, entries: result.entries.map((entry) => ({ ...entryOf(entry), ...omitted })) };
    }
    case 'put':
      return { ...result, previous: result.previous && entryOf(result.previous) };
    case 'delete':
      return { ...result, previous: result.previous.map(entryOf) };
    case 'txn':
      return { ...result, results: resultsOf(operation as TxnRequest, result) };
  }
}
