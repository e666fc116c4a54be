import { LIMITS } from '@hypersync/base';
import type {
  Comparison,
  DeleteRequest,
  KeyRequest,
  KeyResult,
  PutRequest,
  RangeRequest,
  RangeResult,
} from '@hypersync/kv-model';
import { boundsOf, quotaSize, type Keyspace } from './keyspace.ts';
import type { LeaseTable } from './leases.ts';
import type { IndexEntry } from './memtable.ts';
import { keyOf, type Key, type Locator, type Version } from './record.ts';
import { Refusal } from './refusal.ts';

/** A request whose comparisons have been evaluated. */
type Step =
  | RangeRequest
  | PutRequest
  | DeleteRequest
  | { readonly type: 'txn'; readonly succeeded: boolean; readonly steps: readonly Step[] };

/** What is left of the size limit of one response. */
export class ResponseBudget {
  #keys: number = LIMITS.rangeKeys;
  #bytes: number = LIMITS.rangeBytes;

  /** Returns whether the entry still fits. The first entry always does. */
  take(bytes: number): boolean {
    if (this.#keys === 0 || this.#bytes <= 0) return false;
    this.#keys--;
    this.#bytes -= bytes;
    return true;
  }
}

/** Reads a range at a revision that has been checked. */
export function readRange(keyspace: Keyspace, request: RangeRequest, budget: ResponseBudget): RangeResult<IndexEntry> {
  const entries: IndexEntry[] = [];
  const limit = request.limit || Number.POSITIVE_INFINITY;
  for (const entry of keyspace.scan(boundsOf(request), request.revision || undefined)) {
    const [key, { size }] = entry;
    if (entries.length >= limit || !budget.take(key.length + (request.keysOnly === true ? 0 : size)))
      return { type: 'range', entries, more: true };
    entries.push(entry);
  }
  return { type: 'range', entries, more: false };
}

/**
 * One execution of a put, delete or transaction. It checks everything before it writes, so a refusal changes nothing.
 * Results refer to records by locator, which keeps them small enough for the deduplication table.
 */
export class Transaction {
  readonly #keyspace: Keyspace;
  readonly #leases: LeaseTable;
  readonly #budget = new ResponseBudget();
  readonly #revision: number;
  /** The keys that each delete will remove. */
  readonly #deletes = new Map<DeleteRequest, { readonly keys: readonly Key[]; readonly more: boolean }>();
  readonly #deleted = new Set<Key>();
  /** The number of keys that each lease will gain. */
  readonly #attached = new Map<number, number>();
  #growth = 0;
  #compared = 0;

  constructor(keyspace: Keyspace, leases: LeaseTable) {
    this.#keyspace = keyspace;
    this.#leases = leases;
    this.#revision = keyspace.state.revision + 1;
  }

  /** @throws Refusal */
  run(request: KeyRequest, quotaBytes: number): KeyResult<Locator> {
    const step = this.#plan(request);
    if (this.#growth > 0 && this.#keyspace.usage.bytes + this.#growth > quotaBytes)
      throw new Refusal('full', quotaBytes);
    return this.#perform(step);
  }

  #plan(request: KeyRequest): Step {
    if (request.type === 'txn') {
      const succeeded = request.compare.every((comparison) => this.#holds(comparison));
      const steps = (succeeded ? request.success : request.failure).map((one) => this.#plan(one));
      return { type: 'txn', succeeded, steps };
    }
    if (request.type === 'put') this.#planPut(request);
    else if (request.type === 'delete') this.#planDelete(request);
    else if (request.revision) this.#keyspace.checkRevision(request.revision);
    return request;
  }

  #planPut({ key: bytes, value, lease = 0 }: PutRequest): void {
    const key = keyOf(bytes);
    const old = this.#keyspace.get(key);
    if (old === undefined && (value === undefined || lease === 'keep')) throw new Refusal('key-missing');
    if (value !== undefined) this.#growth += old === undefined ? quotaSize(key, value.length) : value.length - old.size;
    if (lease === 0 || lease === 'keep' || lease === old?.lease) return;
    const attached = (this.#attached.get(lease) ?? 0) + 1;
    this.#attached.set(lease, attached);
    if (this.#leases.require(lease).keys + attached > LIMITS.deleteKeys) throw new Refusal('lease-full', lease);
  }

  #planDelete(request: DeleteRequest): void {
    const keys: Key[] = [];
    let more = false;
    for (const [key, { size }] of this.#keyspace.scan(boundsOf(request))) {
      if (this.#deleted.has(key)) continue;
      more = keys.length === request.limit;
      if (more) break;
      if (this.#deleted.add(key).size > LIMITS.deleteKeys) throw new Refusal('too-many-keys');
      keys.push(key);
      this.#growth -= quotaSize(key, size);
    }
    this.#deletes.set(request, { keys, more });
  }

  #holds(comparison: Comparison): boolean {
    let isEmpty = true;
    for (const [, version] of this.#keyspace.scan(boundsOf(comparison))) {
      isEmpty = false;
      if (++this.#compared > LIMITS.deleteKeys) throw new Refusal('too-many-keys');
      const order =
        comparison.target === 'value'
          ? Buffer.compare(this.#valueOf(version), comparison.operand)
          : version[comparison.target] - comparison.operand;
      if (!satisfies(order, comparison.operator)) return false;
    }
    return !isEmpty || (comparison.target !== 'value' && satisfies(-comparison.operand, comparison.operator));
  }

  #perform(step: Step): KeyResult<Locator> {
    switch (step.type) {
      case 'txn':
        return { type: 'txn', succeeded: step.succeeded, results: step.steps.map((one) => this.#perform(one)) };
      case 'range': {
        const { entries, more } = readRange(this.#keyspace, step, this.#budget);
        return { type: 'range', entries: entries.map(([, { locator }]) => locator), more };
      }
      case 'put':
        return this.#put(step);
      case 'delete': {
        const { keys, more } = this.#deletes.get(step)!;
        const previous = keys.flatMap((key) => {
          const old = this.#write(key, null, 0)!;
          return step.previous === true && this.#budget.take(key.length + old.size) ? old.locator : [];
        });
        return { type: 'delete', deleted: keys.length, more, previous };
      }
    }
  }

  #put({ key: bytes, value, lease = 0, previous }: PutRequest): KeyResult<Locator> {
    const key = keyOf(bytes);
    const current = (): Version => this.#keyspace.get(key)!;
    const old = this.#write(key, value ?? this.#valueOf(current()), lease === 'keep' ? current().lease : lease);
    if (previous !== true || old === undefined) return { type: 'put' };
    return this.#budget.take(key.length + old.size)
      ? { type: 'put', previous: old.locator }
      : { type: 'put', truncated: true };
  }

  #write(key: Key, value: Uint8Array | null, lease: number): Version | undefined {
    this.#keyspace.state.revision = this.#revision;
    const old = this.#keyspace.write(key, value, lease);
    this.#leases.reattach(old?.lease ?? 0, lease);
    return old;
  }

  #valueOf({ locator }: Version): Uint8Array {
    return this.#keyspace.recordAt(locator)!.value;
  }
}

function satisfies(order: number, operator: Comparison['operator']): boolean {
  if (operator === '=') return order === 0;
  if (operator === '!=') return order !== 0;
  return operator === '<' ? order < 0 : order > 0;
}
