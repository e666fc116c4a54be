/**
 * @file Generates random etcd requests, valid and invalid, from a seed. It avoids the documented differences: requests
 * that fail for two reasons which the servers check in a different order, and overlapping writes that etcd misses.
 */
import { seededRandom, type Random } from '../../../packages/base/src/index.ts';
import type { Message } from './raw-client.ts';

/** etcd's sort is stable only for up to 12 entries, so more keys would leave the order of ties undefined. */
const KEYS = ['\0', 'a', 'a\0', 'a/1', 'a/2', 'a/3', 'b', 'b/1', 'b/2', 'c', '\xff', '\xff\xff'];
const VALUES = ['', '1', '10', '2', 'x', '\0\xff'];
const LEASES = [1, 2, 3, 2 ** 40];
const REVISION_FILTERS = ['min_mod_revision', 'max_mod_revision', 'min_create_revision', 'max_create_revision'];
const MAX_DEPTH = 3;

export type Operation = readonly [method: string, request: Message];

export class Workload {
  /** The store's current revision, which the caller keeps up to date. Requests name revisions near it. */
  revision = 1;
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** Returns an integer from 0 up to but excluding `bound`. */
  below(bound: number): number {
    return Buffer.from(this.#random.bytes(4)).readUInt32BE() % bound;
  }

  next(): Operation {
    const ID = this.#pick(LEASES);
    const choices: readonly (readonly [weight: number, make: () => Operation])[] = [
      [10, () => ['KV.Range', this.#range()]],
      [10, () => ['KV.Put', this.#put()]],
      [2, () => ['KV.DeleteRange', this.#delete(this.#keys())]],
      [10, () => ['KV.Txn', this.#txn(1, this.#chance(30))]],
      [2, () => ['Lease.LeaseGrant', { ID, TTL: 3600 + this.below(3) }]],
      [1, () => ['Lease.LeaseRevoke', { ID }]],
      [1, () => ['Lease.LeaseTimeToLive', { ID, keys: this.#chance(70) }]],
      [1, () => ['Lease.LeaseLeases', {}]],
    ];
    return this.#pick(choices.flatMap(([weight, make]) => Array.from({ length: weight }, () => make)))();
  }

  /** Returns a request to create a watch. Its range contains its `key`. */
  watch(): Message {
    const filters = this.#pick([[], [], ['Noput'], ['Nodelete']]);
    return { ...this.#orderedKeys(['\0']), filters, prev_kv: this.#chance(50) };
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  #chance(percent: number): boolean {
    return this.below(100) < percent;
  }

  #key(): string {
    return this.#chance(1) ? '' : this.#pick(KEYS);
  }

  /** One key, all keys from one on, or a range that may be empty or inverted. */
  #keys(): Message {
    return { key: this.#key(), range_end: this.#pick(['', '\0', this.#pick(KEYS)]) };
  }

  #orderedKeys(otherEnds: readonly string[] = []): Message {
    const key = this.#pick(KEYS);
    return { key, range_end: this.#pick(['', '', ...otherEnds, ...KEYS.filter((end) => end > key).slice(0, 4)]) };
  }

  #nearRevision(): number {
    return Math.max(1, this.revision + 2 - this.below(this.#pick([8, 60])));
  }

  #range(mayReadPast = true): Message {
    const filters = REVISION_FILTERS.filter(() => this.#chance(8)).map((name) => [name, this.#nearRevision()]);
    return {
      ...(this.#chance(40) ? { key: '\0', range_end: '\0' } : this.#keys()),
      ...Object.fromEntries(filters),
      limit: this.#chance(40) ? this.below(6) - 1 : 0,
      revision: mayReadPast && this.#chance(25) ? this.#nearRevision() : 0,
      sort_order: this.#pick(['None', 'None', 'Ascend', 'Descend']),
      sort_target: this.#pick(['Key', 'Key', 'Key', 'Version', 'Create', 'Mod', 'Value']),
      keys_only: this.#chance(15),
      count_only: this.#chance(10),
      serializable: this.#chance(10),
    };
  }

  #put(): Message {
    const [ignore_value, ignore_lease] = [this.#chance(8), this.#chance(8)];
    return {
      key: this.#key(),
      value: ignore_value && this.#chance(80) ? '' : this.#pick(VALUES),
      lease: !ignore_value && this.#chance(20) ? this.#pick(LEASES) : 0,
      prev_kv: this.#chance(50),
      ignore_value,
      ignore_lease,
    };
  }

  #delete(keys: Message): Message {
    return { ...keys, prev_kv: this.#chance(50) };
  }

  #comparison(): Message {
    const operand = this.#pick<Message>([
      { target: 'Version', version: this.below(4) },
      { target: 'Create', create_revision: this.#pick([0, this.#nearRevision()]) },
      { target: 'Mod', mod_revision: this.#pick([0, this.#nearRevision()]) },
      { target: 'Value', value: this.#pick(VALUES) },
      { target: 'Lease', lease: this.#pick([0, ...LEASES]) },
    ]);
    const keys = this.#chance(25) ? this.#keys() : { key: this.#key() };
    return { ...keys, ...operand, result: this.#pick(['Equal', 'Greater', 'Less', 'NotEqual']) };
  }

  /** @param readsPast Whether ranges may name a revision. Puts then have no options that depend on the state. */
  #txn(depth: number, readsPast: boolean): Message {
    const put = (): Message => ({
      request_put: readsPast ? { key: this.#key(), value: this.#pick(VALUES) } : this.#put(),
    });
    const read = (): Message => ({ request_range: this.#range(readsPast) });
    // etcd misses an overlap with a delete that has no upper bound, or that is in a second nested transaction.
    const remove = (): Message => ({ request_delete_range: this.#delete(this.#orderedKeys()) });
    const branch = (): Message[] => {
      const operations = Array.from({ length: this.below(4) }, () => this.#pick([read, read, put, put, remove])());
      if (depth === MAX_DEPTH || this.#chance(70)) return operations;
      return operations.toSpliced(this.below(4), 0, { request_txn: this.#txn(depth + 1, readsPast) });
    };
    const compare = Array.from({ length: this.below(3) }, () => this.#comparison());
    return { compare, success: branch(), failure: branch() };
  }
}
