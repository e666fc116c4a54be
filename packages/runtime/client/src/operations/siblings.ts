import type { JsonBytes } from '@hypersync/base';
import { checkCallOptions } from '../arguments/options.ts';
import type { CommandOptions } from '../store-access.ts';
import type { Value, Writable } from '../value.ts';
import type { OperationAccess } from './follow.ts';
import { valueFromJson, valueToJson } from './json-bytes.ts';

/** The values that concurrent writes have left under one key. */
export interface ConcurrentValues {
  readonly values: readonly Value[];
  /** Stands for these values in a later `put` or `delete`, at any member. */
  readonly context: string;
}

/** The operations of vector-clock. All methods throw like `Client.call`. */
export class Siblings {
  readonly #client: OperationAccess;

  /** @internal */
  constructor(client: OperationAccess) {
    this.#client = client;
  }

  /** Returns all concurrent values of a key, with the context that stands for them. */
  async get(key: string, options: CommandOptions = {}): Promise<ConcurrentValues> {
    const { values, context } = await this.#client.call(
      'siblings.get',
      { key },
      checkCallOptions('siblings.get', options),
    );
    return { values: (values as readonly JsonBytes[]).map(valueFromJson), context: context as string };
  }

  /** Writes a value in place of those that the context stands for, or without a context as one more sibling. */
  async put(key: string, value: Writable, context?: string, options: CommandOptions = {}): Promise<void> {
    await this.#client.call(
      'siblings.put',
      { key, value: valueToJson(value), context },
      checkCallOptions('siblings.put', options),
    );
  }

  /** Deletes the values that the context stands for, and returns whether there were any. */
  async delete(key: string, context: string, options: CommandOptions = {}): Promise<boolean> {
    const { deleted } = await this.#client.call(
      'siblings.delete',
      { key, context },
      checkCallOptions('siblings.delete', options),
    );
    return deleted === true;
  }
}
