import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isHyperSyncError, type HyperSyncError } from '@hypersync/base';
import type { Prng } from '@hypersync/consensus-kit';
import {
  prefixRange,
  type Comparison,
  type KeyEntry,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { resultLost } from '@hypersync/state';
import type { Node } from '../../src/node/node.ts';
import { bytes } from '../../../../../test/world/store-cluster.ts';

const KEYS = 60;
/** Most writes go to this many keys, so the others stay in old segments. */
const HOT_KEYS = 12;
/** The timeout of a first attempt. It doubles with each retry, so a slow machine only takes longer. */
const FIRST_ATTEMPT_MS = 150;
/** Only a cluster that is stuck takes this long. */
export const STUCK_MS = 60_000;

interface Entry {
  readonly key: string;
  readonly value: string;
  /** Shows a write that was applied twice. */
  readonly version: number;
}

const text = (data: Uint8Array): string => Buffer.from(data).toString();
const toEntry = ({ key, value, version }: KeyEntry): Entry => ({ key: text(key), value: text(value), version });

/** Returns the member for an attempt. The first attempt is number 0. */
export type Route = (attempt: number) => Node;

/**
 * A client that compares every answer with a model. It is the only writer of its keys and makes one request at a time,
 * so exactly one answer is right. After an error it retries, in the same session, until it has an answer.
 */
export class CheckedClient {
  answers = 0;
  errors = 0;
  readonly #id: number;
  readonly #random: Prng;
  readonly #model = new Map<string, Entry>();
  #sequence = 0;
  #values = 0;

  constructor(id: number, random: Prng) {
    this.#id = id;
    this.#random = random;
  }

  /** Writes most of its keys. */
  async fill(route: Route): Promise<void> {
    for (let first = 0; first < KEYS; first += 10) {
      const entries = Array.from({ length: 8 }, (_, i) => this.#nextEntry(this.#keyAt(first + i)));
      await this.#execute(route, { type: 'txn', compare: [], success: entries.map(putOf), failure: [] });
      for (const entry of entries) this.#model.set(entry.key, entry);
    }
  }

  /** Makes one random request. */
  step(route: Route): Promise<void> {
    const random = this.#random;
    const key = this.#keyAt(random.nextInt(random.chance(1, 2) ? HOT_KEYS : KEYS));
    const requests = [
      () => this.#put(route, key),
      () => this.#delete(route, key),
      () => this.#createIfAbsent(route, key),
      () => this.#compareAndSwap(route, key),
      () => this.#get(route, key),
      () => this.list(route),
    ];
    return random.pick(requests)();
  }

  async list(route: Route): Promise<void> {
    const response = await this.#execute(route, { type: 'range', ...prefixRange(bytes(`${this.#id}/`)) });
    const expected = [...this.#model.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
    assert.deepEqual(response?.entries.map(toEntry), expected, `the list of client ${this.#id} is wrong`);
  }

  async #get(route: Route, key: string): Promise<void> {
    const response = await this.#execute(route, { type: 'range', key: bytes(key) });
    this.#assertCurrent(key, response?.entries[0]);
  }

  async #put(route: Route, key: string): Promise<void> {
    const entry = this.#nextEntry(key);
    const response = await this.#execute(route, { ...putOf(entry), previous: true });
    if (response !== null) this.#assertCurrent(key, response.previous);
    this.#model.set(key, entry);
  }

  async #delete(route: Route, key: string): Promise<void> {
    const response = await this.#execute(route, { type: 'delete', key: bytes(key), previous: true });
    if (response !== null) this.#assertCurrent(key, response.previous[0]);
    this.#model.delete(key);
  }

  #createIfAbsent(route: Route, key: string): Promise<void> {
    const comparison = { key: bytes(key), target: 'version', operator: '=', operand: 0 } as const;
    return this.#putIf(route, key, comparison, !this.#model.has(key));
  }

  #compareAndSwap(route: Route, key: string): Promise<void> {
    const current = this.#random.chance(3, 4) ? this.#model.get(key)?.value : undefined;
    const comparison = { key: bytes(key), target: 'value', operator: '=', operand: bytes(current ?? 'stale') } as const;
    return this.#putIf(route, key, comparison, current !== undefined);
  }

  async #putIf(route: Route, key: string, comparison: Comparison, holds: boolean): Promise<void> {
    const entry = this.#nextEntry(key);
    const response = await this.#execute(route, {
      type: 'txn',
      compare: [comparison],
      success: [putOf(entry)],
      failure: [],
    });
    if (response !== null) assert.equal(response.succeeded, holds, `the ${comparison.target} of ${key} is misjudged`);
    if (holds) this.#model.set(key, entry);
  }

  #assertCurrent(key: string, found: KeyEntry | undefined): void {
    assert.deepEqual(found && toEntry(found), this.#model.get(key), `the answer for ${key} is wrong`);
  }

  /** Returns null if a write has taken effect but its result is gone. */
  async #execute<Request extends StoreRequest>(route: Route, request: Request): Promise<StoreResponse<Request> | null> {
    const session = { id: this.#id, sequence: ++this.#sequence };
    const began = performance.now();
    for (let attempt = 0; ; attempt++) {
      const timeoutMs = FIRST_ATTEMPT_MS * 2 ** Math.min(attempt, 5);
      const retry = attempt === 0 ? {} : { repeats: Math.ceil(performance.now() - began) };
      try {
        const response = await route(attempt).store.execute(request, { session, timeoutMs, ...retry });
        this.answers++;
        return response;
      } catch (thrown) {
        if (!isHyperSyncError(thrown) || performance.now() - began > STUCK_MS) throw thrown;
        this.errors++;
        if (isResultLost(thrown)) return null;
        await sleep(5 * attempt);
      }
    }
  }

  #keyAt(index: number): string {
    return `${this.#id}/${index}`.padEnd(20 + ((index * 37) % 200), '.');
  }

  #nextEntry(key: string): Entry {
    const value = `${this.#id}:${++this.#values}`.padEnd(this.#random.between(8, 400), 'v');
    return { key, value, version: (this.#model.get(key)?.version ?? 0) + 1 };
  }
}

const putOf = ({ key, value }: Entry) => ({ type: 'put', key: bytes(key), value: bytes(value) }) as const;

const isResultLost = ({ message }: HyperSyncError): boolean => message === resultLost().message;
