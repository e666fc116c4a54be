import { codes, HyperSyncError } from '@hypersync/base';
import { checkPersonalFields, checkPersonalInput, checkPurposeIsSet } from '@hypersync/kv-model';
import type { PersonalDataRequest, PersonalDataResult, PersonalEntry, PersonalRetention } from '@hypersync/kv-model';
import { checkCallOptions, COMMAND } from './arguments/options.ts';
import type { Retrier } from './retry.ts';
import type { CommandOptions } from './store-access.ts';
import { bytesOf, Value, type Writable } from './value.ts';

/** Selects the data of a subject: for one purpose, or for all. */
export interface PersonalSubject {
  readonly subject: string;
  readonly purpose?: string | undefined;
  /** The tenant for which a client without one acts, or `_shared` for the data that belongs to no tenant. */
  readonly tenant?: string | undefined;
}

/** Identifies one personal value. */
export interface PersonalAddress extends PersonalSubject {
  readonly purpose: string;
  readonly name: string;
}

/** What is known about a personal value without reading it. Times are in Unix ms. */
export type PersonalValueInfo = Omit<PersonalEntry, 'value'>;

/** A personal value with its metadata. */
export interface PersonalValue extends PersonalValueInfo {
  readonly value: Value;
}

/** Everything that is stored about a subject. */
export interface PersonalValues<T> {
  readonly values: readonly T[];
  /** The values in the cluster whose key is missing. Unless it is 0, the subject may have more data. */
  readonly missingValues: number;
}

/** The result of an erasure. */
export type PersonalErasure = Pick<PersonalDataResult, 'keyIds' | 'unconfirmed' | 'outdatedBackups' | 'missingValues'>;

const COMMON_OPTIONS = Object.keys(COMMAND);
const SELECTOR_FIELDS = ['subject', 'purpose', 'tenant'];

type Send = (request: PersonalDataRequest) => Promise<PersonalDataResult>;

/**
 * Values that are encrypted per data subject and purpose, so that they can be erased from every copy. Each method
 * throws HS-2660 if personal data is off, HS-2661 for invalid input or an unknown field, and HS-2666 if it finds
 * nothing while the cluster has values whose key is missing.
 */
export class PersonalData {
  readonly #send: Send;
  readonly #retrier: Retrier;

  /** @internal */
  constructor(send: Send, retrier: Retrier) {
    this.#send = send;
    this.#retrier = retrier;
  }

  /**
   * Writes a value. `retainSeconds` starts or extends the retention period of its purpose, and never shortens it.
   * @throws HS-2661 if the purpose is already kept for longer than `retainSeconds`.
   * @throws HS-2058 if it may have taken effect. It is not retried, because that could undo a later change.
   */
  async put(
    address: PersonalAddress,
    value: Writable,
    options: CommandOptions & { readonly retainSeconds?: number } = {},
  ): Promise<PersonalRetention> {
    checkPersonalFields(options, ['retainSeconds', ...COMMON_OPTIONS], 'The options');
    const { retainSeconds, ...callOptions } = options;
    if (retainSeconds === null) throw invalid('The retention period of a put must be a number of seconds.');
    if (['undefined', 'function', 'symbol', 'bigint'].includes(typeof value))
      throw invalid('The value must be text, bytes or JSON.');
    const change = { operation: 'put', value: bytesOf(value), retainSeconds } as const;
    return (await this.#ask({ ...checkedAddress(address), ...change }, callOptions)).purposes[0]!;
  }

  /** Returns a value, or undefined if there is none. */
  async get(address: PersonalAddress, options: CommandOptions = {}): Promise<PersonalValue | undefined> {
    return (await this.#ask({ ...checkedAddress(address), operation: 'get' }, options)).values.map(withValue)[0];
  }

  /**
   * Deletes a value, and returns whether it existed. Its old copies stay readable until the subject is erased.
   * @throws HS-2058 if it may have taken effect.
   */
  async delete(address: PersonalAddress, options: CommandOptions = {}): Promise<boolean> {
    return (await this.#ask({ ...checkedAddress(address), operation: 'delete' }, options)).deleted;
  }

  /** Lists what is stored about a subject, without the values. The timeout applies to each page. */
  async list(selector: PersonalSubject, options: CommandOptions = {}): Promise<PersonalValues<PersonalValueInfo>> {
    return this.#allPages(
      { ...checkedSelector(selector), operation: 'list' },
      options,
      ({ value: _value, ...info }) => info,
    );
  }

  /** Returns all values of a subject. The timeout applies to each page. */
  async export(selector: PersonalSubject, options: CommandOptions = {}): Promise<PersonalValues<PersonalValue>> {
    return this.#allPages({ ...checkedSelector(selector), operation: 'export' }, options, withValue);
  }

  /**
   * Sets when the data is erased, in seconds from now. Null keeps it. Returns the purposes that it changed.
   * @throws HS-2665 if no data matches.
   */
  async setRetention(
    selector: PersonalSubject,
    retainSeconds: number | null,
    options: CommandOptions = {},
  ): Promise<readonly PersonalRetention[]> {
    if (retainSeconds === undefined) throw invalid('The retention period must be a number of seconds, or null.');
    const change = { operation: 'retention', retainSeconds: retainSeconds ?? undefined } as const;
    const { purposes } = await this.#ask({ ...selectorToErase(selector), ...change }, options);
    if (purposes.length > 0) return purposes;
    throw new HyperSyncError(codes.personalValueNotFound, 'No data matches, so no retention period was set.');
  }

  /**
   * Destroys the keys of the selected data, which cannot be undone. It is safe to repeat. `keyIds` is empty if no data
   * matches, because the cluster cannot tell an erased subject from an unknown one.
   */
  async erase(selector: PersonalSubject, options: CommandOptions = {}): Promise<PersonalErasure> {
    const result = await this.#ask({ ...selectorToErase(selector), operation: 'erase' }, options);
    const { keyIds, unconfirmed, outdatedBackups, missingValues } = result;
    return { keyIds, unconfirmed, outdatedBackups, missingValues };
  }

  async #allPages<T>(
    request: PersonalDataRequest,
    options: CommandOptions,
    convert: (entry: PersonalEntry) => T,
  ): Promise<PersonalValues<T>> {
    const values: T[] = [];
    for (let after = ''; ;) {
      const { next, missingValues, ...page } = await this.#ask({ ...request, after }, options);
      for (const entry of page.values) values.push(convert(entry));
      if (next === null) return { values, missingValues };
      after = next;
    }
  }

  async #ask(request: PersonalDataRequest, options: CommandOptions): Promise<PersonalDataResult> {
    checkPersonalFields(options, COMMON_OPTIONS, 'The options');
    const { timeoutMs } = options;
    if (timeoutMs !== undefined && typeof timeoutMs !== 'number') throw invalid('timeoutMs must be a number.');
    checkPersonalInput(request);
    const { operation } = request;
    const isQuery = operation === 'get' || operation === 'list' || operation === 'export';
    return this.#retrier[isQuery ? 'query' : 'write'](checkCallOptions('personalData', options), async (repeats) => {
      if (repeats === 0 || (operation !== 'put' && operation !== 'delete')) return this.#send(request);
      throw new HyperSyncError(
        codes.writeOutcomeUnknown,
        `The ${operation} of a personal value may have taken effect.`,
        {
          hint: 'Read the value, and repeat the request if it is still wanted.',
        },
      );
    });
  }
}

function checkedSelector(selector: PersonalSubject): PersonalSubject {
  checkPersonalFields(selector, SELECTOR_FIELDS, 'The selector');
  const { subject, purpose, tenant } = selector;
  return { subject, purpose, tenant };
}

function selectorToErase(selector: PersonalSubject): PersonalSubject {
  const checked = checkedSelector(selector);
  checkPurposeIsSet(selector);
  return checked;
}

function checkedAddress(address: PersonalAddress): PersonalAddress {
  checkPersonalFields(address, [...SELECTOR_FIELDS, 'name'], 'The address');
  const { subject, purpose, tenant, name } = address;
  if (purpose === undefined || name === undefined) throw invalid('The address needs a purpose and a name.');
  return { subject, purpose, tenant, name };
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidPersonalDataRequest, message);

const withValue = (entry: PersonalEntry): PersonalValue => ({ ...entry, value: new Value(entry.value) });
