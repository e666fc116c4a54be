import { LIMITS } from '@hypersync/base';
import type {
  Comparison,
  DeleteRequest,
  KeyRequest,
  KeyResult,
  LeaseActor,
  PutRequest,
  RangeRequest,
} from '@hypersync/kv-model';
import type { Work } from '../state/work.ts';
import type { IsolatedKeyspace } from './isolated-keyspace.ts';
import { quotaSize } from './keyspace.ts';
import type { LeaseTable } from './leases.ts';
import { keyOf, type Key, type Locator, type Version } from './record.ts';
import { Refusal } from './refusal.ts';
import { ResponseBudget, StepMeter, visitPage, visitRange, type ReadScope } from './scans.ts';

export { ResponseBudget };

/** A request whose comparisons have been evaluated. */
type Step =
  | RangeRequest
  | PutRequest
  | DeleteRequest
  | { readonly type: 'txn'; readonly succeeded: boolean; readonly steps: readonly Step[] };

/** The revision at which a command reads, so that it sees its own writes. */
const LATEST = Number.POSITIVE_INFINITY;

/**
 * One execution of a put, delete or transaction. It checks everything before it writes, so a refusal changes nothing.
 * Results refer to records by locator, which keeps them small enough for the deduplication table.
 */
export class Transaction {
  readonly #keyspace: IsolatedKeyspace;
  readonly #leases: LeaseTable;
  readonly #actor: LeaseActor | undefined;
  readonly #budget = new ResponseBudget();
  readonly #revision: number;
  readonly #scope: ReadScope;
  /** The keys that each delete will remove. */
  readonly #deletes = new Map<DeleteRequest, { readonly keys: readonly Key[]; readonly more: boolean }>();
  readonly #deleted = new Set<Key>();
  /** The number of keys that each lease will gain. */
  readonly #attached = new Map<number, number>();
  /** The number of keys that each lease has gained or lost. The leases are updated last, so that no reader sees it. */
  readonly #gained = new Map<number, number>();
  #growth = 0;
  #compared = 0;

  constructor(keyspace: IsolatedKeyspace, leases: LeaseTable, featureVersion: number, actor?: LeaseActor) {
    this.#actor = actor;
    this.#keyspace = keyspace;
    this.#leases = leases;
    this.#revision = keyspace.state.revision + 1;
    this.#scope = { revision: LATEST, skipsReserved: featureVersion >= 3 };
  }

  /** @throws Refusal */
  *run(request: KeyRequest, quotaBytes: number): Work<KeyResult<Locator>> {
    const step = yield* this.#plan(request);
    this.#checkQuota(quotaBytes);
    const result = yield* this.#perform(step);
    this.#updateLeases();
    return result;
  }

  /** Like `run` for a single put, which never pauses. */
  runPut(request: PutRequest, quotaBytes: number): KeyResult<Locator> {
    this.#planPut(request);
    this.#checkQuota(quotaBytes);
    const result = this.#put(request);
    this.#updateLeases();
    return result;
  }

  #checkQuota(quotaBytes: number): void {
    if (this.#growth > 0 && this.#keyspace.usage.bytes + this.#growth > quotaBytes)
      throw new Refusal('full', quotaBytes);
  }

  #updateLeases(): void {
    for (const [lease, keys] of this.#gained) this.#leases.addKeys(lease, keys);
  }

  *#plan(request: KeyRequest): Work<Step> {
    if (request.type === 'txn') {
      let succeeded = true;
      for (const comparison of request.compare) {
        succeeded = yield* this.#holds(comparison);
        if (!succeeded) break;
        yield;
      }
      const steps: Step[] = [];
      for (const one of succeeded ? request.success : request.failure) {
        steps.push(yield* this.#plan(one));
        yield;
      }
      return { type: 'txn', succeeded, steps };
    }
    if (request.type === 'put') return this.#planPut(request);
    if (request.type === 'delete') yield* this.#planDelete(request);
    else if (request.revision) this.#keyspace.checkRevision(request.revision);
    return request;
  }

  #planPut(request: PutRequest): Step {
    const { key: bytes, value, lease = 0 } = request;
    const key = keyOf(bytes);
    const old = this.#keyspace.get(key);
    if (old === undefined && (value === undefined || lease === 'keep')) throw new Refusal('key-missing');
    if (value !== undefined) this.#growth += old === undefined ? quotaSize(key, value.length) : value.length - old.size;
    if (lease === 0 || lease === 'keep') return request;
    if (this.#actor !== undefined) this.#leases.require(lease, this.#actor);
    if (lease === old?.lease) return request;
    const attached = (this.#attached.get(lease) ?? 0) + 1;
    this.#attached.set(lease, attached);
    if (this.#leases.require(lease).keys + attached > LIMITS.deleteKeys) throw new Refusal('lease-full', lease);
    return request;
  }

  *#planDelete(request: DeleteRequest): Work {
    const keys: Key[] = [];
    let more = false;
    yield* visitRange(this.#keyspace, request, this.#scope, (key, { size }) => {
      if (this.#deleted.has(key)) return true;
      more = keys.length === request.limit;
      if (more) return false;
      if (this.#deleted.add(key).size > LIMITS.deleteKeys) throw new Refusal('too-many-keys');
      keys.push(key);
      this.#growth -= quotaSize(key, size);
      return true;
    });
    this.#deletes.set(request, { keys, more });
  }

  *#holds(comparison: Comparison): Work<boolean> {
    let holds = holdsWithoutKeys(comparison);
    yield* visitRange(this.#keyspace, comparison, this.#scope, (_, version) => {
      if (++this.#compared > LIMITS.deleteKeys) throw new Refusal('too-many-keys');
      const order =
        comparison.target === 'value'
          ? Buffer.compare(this.#valueOf(version), comparison.operand)
          : version[comparison.target] - comparison.operand;
      holds = satisfies(order, comparison.operator);
      return holds;
    });
    return holds;
  }

  *#perform(step: Step): Work<KeyResult<Locator>> {
    switch (step.type) {
      case 'txn': {
        const results: KeyResult<Locator>[] = [];
        for (const one of step.steps) {
          results.push(yield* this.#perform(one));
          yield;
        }
        return { type: 'txn', succeeded: step.succeeded, results };
      }
      case 'range': {
        const entries: Locator[] = [];
        const scope = { ...this.#scope, budget: this.#budget };
        const more = yield* visitPage(this.#keyspace, step, scope, (_, { locator }) => void entries.push(locator));
        return { type: 'range', entries, more };
      }
      case 'put':
        return this.#put(step);
      case 'delete': {
        const { keys, more } = this.#deletes.get(step)!;
        const meter = new StepMeter();
        const previous: Locator[] = [];
        for (const key of keys) {
          const old = this.#write(key, null, 0)!;
          if (step.previous === true && this.#budget.take(key.length + old.size)) previous.push(old.locator);
          if (meter.isFullAfter(key.length)) yield;
        }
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
    this.#gain(old?.lease ?? 0, -1);
    this.#gain(lease, 1);
    return old;
  }

  #gain(lease: number, keys: number): void {
    if (lease !== 0) this.#gained.set(lease, (this.#gained.get(lease) ?? 0) + keys);
  }

  #valueOf({ locator }: Version): Uint8Array {
    return this.#keyspace.recordAt(locator)!.value;
  }
}

/** Returns the outcome of a comparison for a range without keys. */
export function holdsWithoutKeys({ target, operand, operator }: Comparison): boolean {
  return target !== 'value' && satisfies(-operand, operator);
}

function satisfies(order: number, operator: Comparison['operator']): boolean {
  if (operator === '=') return order === 0;
  if (operator === '!=') return order !== 0;
  return operator === '<' ? order < 0 : order > 0;
}
