import {
  hasFeature,
  type Comparison,
  type DeleteRequest,
  type KeyRequest,
  type KeyResult,
  type LeaseActor,
  type PutRequest,
  type RangeRequest,
} from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import { checkKeyCount, Deletions, type PlannedDelete } from './deletions.ts';
import type { IsolatedKeyspace } from '../keyspace/isolated-keyspace.ts';
import { quotaSize } from '../keyspace/keyspace.ts';
import type { LeaseTable } from '../leases/leases.ts';
import { keyOf, type Key, type Locator, type Version } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';
import { ResponseBudget, visitPage, visitRange, type ReadScope } from '../keyspace/scans.ts';
import { maxKeysAt } from '../model/settings.ts';

export { ResponseBudget };

/** A request whose comparisons have been evaluated. */
type Step =
  | RangeRequest
  | PutRequest
  | ({ readonly type: 'delete' } & PlannedDelete)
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
  readonly #featureVersion: number;
  /** Null until the first delete, because most commands have none. */
  #deletions: Deletions | null = null;
  /** The number of keys that each lease will gain. Null until the first, because most commands have no lease. */
  #attached: Map<number, number> | null = null;
  /**
   * The number of keys that each lease has gained or lost. The leases are updated last, so that no reader sees a
   * partial count.
   */
  #gained: Map<number, number> | null = null;
  #growth = 0;
  #compared = 0;

  constructor(keyspace: IsolatedKeyspace, leases: LeaseTable, featureVersion: number, actor?: LeaseActor) {
    this.#actor = actor;
    this.#featureVersion = featureVersion;
    this.#keyspace = keyspace;
    this.#leases = leases;
    this.#revision = keyspace.state.revision + 1;
    this.#scope = { revision: LATEST, skipsReserved: hasFeature(featureVersion, 'storeSkipsReservedKeys') };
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
    if (this.#gained === null) return;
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
    if (request.type === 'delete') return yield* this.#planDelete(request);
    if (request.revision) this.#keyspace.checkRevision(request.revision);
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
    this.#attached ??= new Map();
    const attached = (this.#attached.get(lease) ?? 0) + 1;
    this.#attached.set(lease, attached);
    if (this.#leases.require(lease).keys + attached > maxKeysAt(this.#featureVersion))
      throw new Refusal('lease-full', lease);
    return request;
  }

  *#planDelete(request: DeleteRequest): Work<Step> {
    this.#deletions ??= new Deletions(this.#keyspace, this.#scope, this.#featureVersion);
    const planned = yield* this.#deletions.plan(request);
    this.#growth -= planned.bytes;
    return { type: 'delete', ...planned };
  }

  *#holds(comparison: Comparison): Work<boolean> {
    let holds = holdsWithoutKeys(comparison);
    yield* visitRange(this.#keyspace, comparison, this.#scope, (_, version) => {
      checkKeyCount(++this.#compared, this.#featureVersion);
      holds = satisfies(this.#compare(version, comparison), comparison.operator);
      return holds;
    });
    return holds;
  }

  #compare(version: Version, comparison: Comparison): number {
    if (comparison.target === 'value') return Buffer.compare(this.#valueOf(version), comparison.operand);
    if (comparison.wideOperand === undefined) return version[comparison.target] - comparison.operand;
    const etcdId = this.#leases.find(version.lease)?.wideId ?? version.lease;
    return Number(BigInt(etcdId) - BigInt(comparison.wideOperand));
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
        const previous: Locator[] = [];
        yield* this.#deletions!.perform(step, (key) => {
          const old = this.#write(key, null, 0)!;
          if (step.request.previous === true && this.#budget.take(key.length + old.size)) previous.push(old.locator);
        });
        return { type: 'delete', deleted: step.count, more: step.more, previous };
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
    const old = this.#keyspace.write(key, value, lease, lease === 0 ? undefined : this.#leases.find(lease)?.wideId);
    this.#gain(old?.lease ?? 0, -1);
    this.#gain(lease, 1);
    return old;
  }

  #gain(lease: number, keys: number): void {
    if (lease === 0) return;
    this.#gained ??= new Map();
    this.#gained.set(lease, (this.#gained.get(lease) ?? 0) + keys);
  }

  #valueOf({ locator }: Version): Uint8Array {
    return this.#keyspace.recordAt(locator)!.value;
  }
}

/** Returns the outcome of a comparison for a range without keys. */
function holdsWithoutKeys(comparison: Comparison): boolean {
  if (comparison.target === 'value') return false;
  return satisfies(-Number(comparison.wideOperand ?? comparison.operand), comparison.operator);
}

function satisfies(order: number, operator: Comparison['operator']): boolean {
  if (operator === '=') return order === 0;
  if (operator === '!=') return order !== 0;
  return operator === '<' ? order < 0 : order > 0;
}
