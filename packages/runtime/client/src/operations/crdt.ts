import type { JsonObject, JsonValue } from '@hypersync/base';
import { type OptionRules } from '@hypersync/base/options';
import { checkCallOptions, COMMAND } from '../arguments/options.ts';
import type { CommandOptions } from '../store-access.ts';
import type { Writable } from '../value.ts';
import type { OperationAccess } from './follow.ts';
import { valueToJson } from './json-bytes.ts';

type CounterType = 'pn-counter' | 'g-counter';
type RegisterType = 'lww-register' | 'mv-register';
/** The replicated data types of the crdt mechanism. */
export type CrdtType = CounterType | RegisterType | 'or-set' | 'or-map' | 'list' | 'text';

interface PlaceOptions extends CommandOptions {
  /** The map fields that lead to a nested object. */
  readonly path?: readonly string[] | undefined;
}

/** The options of every edit. */
export interface EditOptions extends PlaceOptions {
  /** The context of the read or edit that this edit is based on. The edit removes only what the context covers. */
  readonly context?: string | undefined;
}

interface InsertOptions extends EditOptions {
  /** The number of values, or of UTF-16 code units, before the insertion. The default is the end. */
  readonly index?: number | undefined;
}

/** A range of a list or text, as the read with this context has returned it. */
interface RangeOptions extends EditOptions {
  readonly index: number;
  readonly length: number;
  readonly context: string;
}

const PLACE: OptionRules<PlaceOptions> = { path: 'array?', ...COMMAND };
const GET: OptionRules<NonNullable<Parameters<Crdt['get']>[1]>> = { contextOnly: 'boolean?', ...PLACE };
const EDIT: OptionRules<EditOptions> = { context: 'string?', ...PLACE };
const TYPED: OptionRules<EditOptions & { readonly type?: CrdtType }> = { type: 'string?', ...EDIT };
const INSERT: OptionRules<InsertOptions> = { index: 'number?', ...EDIT };
/** The node checks the range against the schema of the operation. */
const RANGE: OptionRules<RangeOptions> = { index: 'any', length: 'any', ...EDIT, context: 'any' };

/** The result of an edit. */
export interface Edited extends JsonObject {
  /** The context for the next edit of the key. */
  readonly context: string;
}

/** A replicated object, as one member has it. */
export interface CrdtObject extends Edited {
  /** Null if there is no object. */
  readonly type: CrdtType | null;
  /** A number, a text, an array or an object. Bytes that are not text are `{ base64 }`. */
  readonly value: JsonValue;
  /** All values, if concurrent writes have left several values or types. */
  readonly siblings?: readonly { readonly type: CrdtType; readonly value: JsonValue }[];
}

/** The operations of crdt. All methods throw like `Client.call`. */
export class Crdt {
  readonly #client: OperationAccess;

  /** @internal */
  constructor(client: OperationAccess) {
    this.#client = client;
  }

  /** Reads an object of any type. With `contextOnly`, the value is null. */
  async get(key: string, options: PlaceOptions & { readonly contextOnly?: boolean } = {}): Promise<CrdtObject> {
    checkCallOptions('crdt.get', options, GET);
    return this.#call('object.get', { key }, options);
  }

  /** Keeps one type of a key or field that has several, and removes the others. */
  async repair(key: string, keep: CrdtType, options: EditOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.repair', options, EDIT);
    return this.#call('object.repair', { key, keep }, options);
  }

  /** Adds to a counter, and returns its total at the member that answers. */
  async addToCounter(
    key: string,
    amount: number,
    options: EditOptions & { readonly type?: CounterType } = {},
  ): Promise<Edited & { readonly value: number }> {
    checkCallOptions('crdt.addToCounter', options, TYPED);
    return this.#call('counter.add', { key, amount }, options);
  }

  /** Adds an element to an `or-set`. */
  async addToSet(key: string, element: string, options: EditOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.addToSet', options, EDIT);
    return this.#call('set.add', { key, element }, options);
  }

  /** Removes an element from an `or-set`. */
  async removeFromSet(key: string, element: string, options: EditOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.removeFromSet', options, EDIT);
    return this.#call('set.remove', { key, element }, options);
  }

  /** Sets a field of an `or-map`. */
  async putField(key: string, field: string, value: Writable, options: EditOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.putField', options, EDIT);
    return this.#call('map.put', { key, field, value: valueToJson(value) }, options);
  }

  /** Removes a field of an `or-map`. */
  async removeField(key: string, field: string, options: EditOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.removeField', options, EDIT);
    return this.#call('map.remove', { key, field }, options);
  }

  /** Writes the value of a register. */
  async setRegister(
    key: string,
    value: Writable,
    options: EditOptions & { readonly type?: RegisterType } = {},
  ): Promise<Edited> {
    checkCallOptions('crdt.setRegister', options, TYPED);
    return this.#call('register.set', { key, value: valueToJson(value) }, options);
  }

  /** Inserts values into a list. */
  async insertValues(key: string, values: readonly Writable[], options: InsertOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.insertValues', options, INSERT);
    return this.#call('list.insert', { key, values: values.map(valueToJson) }, options);
  }

  /** Deletes a range of a list. */
  async deleteValues(key: string, range: RangeOptions): Promise<Edited> {
    checkCallOptions('crdt.deleteValues', range, RANGE);
    return this.#call('list.delete', { key }, range);
  }

  /** Inserts characters into a text. */
  async insertText(key: string, text: string, options: InsertOptions = {}): Promise<Edited> {
    checkCallOptions('crdt.insertText', options, INSERT);
    return this.#call('text.insert', { key, text }, options);
  }

  /** Deletes a range of a text. */
  async deleteText(key: string, range: RangeOptions): Promise<Edited> {
    checkCallOptions('crdt.deleteText', range, RANGE);
    return this.#call('text.delete', { key }, range);
  }

  #call<Output extends JsonObject>(name: string, input: object, options: CommandOptions): Promise<Output> {
    // The node checks the values of the other options against the schema of the operation.
    const { timeoutMs, signal, onOutage, onRecovery, ...optional } = options;
    const common = { timeoutMs, signal, onOutage, onRecovery };
    return this.#client.call(name, { ...optional, ...input }, common) as Promise<Output>;
  }
}
