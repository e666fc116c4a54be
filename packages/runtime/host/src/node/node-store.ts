import type { ReadLevel } from '@hypersync/interface';
import {
  checkKeyWatch,
  checkStoreRequest,
  isStoreQuery,
  type KeyWatchBatch,
  type KeyWatchRequest,
  type LeaseInfo,
  type RangeRequest,
  type StoreQuery,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { endOfTurn } from '../primitives/time.ts';
import { CommandOp, type CallOptions, type ProposeOptions } from '../requests/calls.ts';
import type { Lease } from '../store/leases.ts';
import { bytesOfKey } from '../store/record.ts';
import { Refusal } from '../store/refusal.ts';
import { countKeys, pageOf, responseTo } from '../store/responses.ts';
import { Store } from '../store/store.ts';
import { ResponseBudget } from '../store/transaction.ts';
import { KeyWatch } from './key-watch.ts';
import { executeWithoutStore, noStoreError } from './store-fallback.ts';
import type { StoreHost } from './store-host.ts';
import type { StoreHousekeeping } from './store-housekeeping.ts';

export interface StoreOptions extends ProposeOptions {
  /** The consistency level of a query. The default is the mechanism's strongest. */
  readonly level?: ReadLevel;
}

/** The size and history of the built-in store on one node. */
export interface StoreStatus {
  readonly revision: number;
  /** The oldest revision that can be read. */
  readonly compactRevision: number;
  readonly keys: number;
  /** The size that counts against the quota. */
  readonly bytes: number;
  readonly quotaBytes: number;
  /** The size of the log, which includes history and garbage. */
  readonly logBytes: number;
  readonly leases: number;
  readonly watches: number;
}

/** The changes to a range of keys. */
export interface StoreWatch extends AsyncIterableIterator<KeyWatchBatch> {
  /** Whether `next` has returned every change up to the node's current revision. */
  readonly isSynced: boolean;
}

/** Keys counted per turn of the event loop. */
const COUNT_SLICE = 10_000;

/** The data model of the built-in store, as one node offers it: ranges, transactions, leases and key watches. */
export class NodeStore {
  readonly #node: StoreHost;
  readonly #housekeeping: StoreHousekeeping;
  readonly #watches = new Set<KeyWatch>();

  /** @internal */
  constructor(node: StoreHost, housekeeping: StoreHousekeeping) {
    this.#node = node;
    this.#housekeeping = housekeeping;
  }

  /** Whether the current epoch has the full data model. Otherwise only listing and plain writes work. */
  get isAvailable(): boolean {
    return this.#node.isMember && this.#node.member.state.machine instanceof Store;
  }

  /** Null if the store is not available or is being loaded. */
  get status(): StoreStatus | null {
    const store = this.isAvailable ? this.#store() : null;
    if (store === null || !store.isUsable) return null;
    const { keyspace, leases } = store.state;
    const { revision, compactRevision } = keyspace.state;
    const counts = { logBytes: keyspace.log.bytes, leases: leases.size, watches: store.watchers.size };
    return { revision, compactRevision, ...keyspace.usage, quotaBytes: store.rules.quotaBytes, ...counts };
  }

  /**
   * Carries out a request. A query is linearizable by default. A command takes effect once, also if it is retried with
   * the same `session`.
   *
   * @throws HS-1008 or HS-2400 if the request is invalid.
   * @throws HS-2019 if the mechanism, the feature version or the state machine does not support it.
   * @throws HS-2060 or HS-2401 to HS-2405 if the store refuses it. It has then changed nothing.
   * @throws The errors of `Node.propose` and `Node.read`.
   */
  async execute<Request extends StoreRequest>(
    request: Request,
    options: StoreOptions = {},
  ): Promise<StoreResponse<Request>> {
    checkStoreRequest(request);
    return (await this.#execute(request, options).catch(asError)) as StoreResponse<Request>;
  }

  /**
   * Reports the changes to a range of keys, in order and without gaps or duplicates, also across leader changes and
   * migrations between total-order mechanisms. Call `return` to end it. Iterating throws:
   *
   * - HS-2401 if changes were compacted before they were reported;
   * - HS-2402 if the cluster has not reached the revision before the first one wanted;
   * - HS-2019 if the store is not available, or no longer after a migration;
   * - the errors of `execute` for a query.
   */
  watch(request: KeyWatchRequest, options: CallOptions = {}): StoreWatch {
    const watch: KeyWatch = new KeyWatch(request, {
      store: () => this.#store(),
      // Without the barrier, a node that lags would start too early or take a valid revision for a future one.
      barrier: async () => {
        checkKeyWatch(request);
        this.#store();
        await this.#node.read('', options);
      },
      isCurrent: () => this.#node.isReady,
      ended: () => this.#watches.delete(watch),
    });
    this.#watches.add(watch);
    return watch;
  }

  /** @internal Makes the watches check whether they can go on. Call when the epoch changes or the node ends. */
  recheckWatches(): void {
    for (const watch of this.#watches) watch.wake();
  }

  async #execute(request: StoreRequest, options: StoreOptions): Promise<StoreResponse> {
    if (!(this.#node.member.state.machine instanceof Store)) return executeWithoutStore(this.#node, request, options);
    const store = this.#store();
    if (!isStoreQuery(request)) {
      const { answer } = await this.#node.propose(new CommandOp(request), options);
      return responseTo(store.state.keyspace, request, answer);
    }
    await this.#node.read('', options);
    return request.type === 'range' ? this.#range(request) : this.#describeLeases(request);
  }

  async #range(request: RangeRequest): Promise<StoreResponse<RangeRequest>> {
    const page = pageOf(this.#store().state.keyspace, request);
    if (request.count !== true) return page;
    if (!page.more) return { ...page, count: page.entries.length };
    const revision = request.revision || page.revision;
    let total = 0;
    for (let key: Uint8Array | null = request.key; key !== null; await endOfTurn()) {
      const { count, next } = countKeys(this.#store().state.keyspace, { ...request, key, revision }, COUNT_SLICE);
      total += count;
      key = next;
    }
    return { ...page, count: total };
  }

  #describeLeases(request: Exclude<StoreQuery, RangeRequest>): StoreResponse {
    const { keyspace, leases } = this.#store().state;
    const { revision } = keyspace.state;
    const describe = (lease: Lease): LeaseInfo => ({
      lease: lease.id,
      ttlSeconds: lease.ttlSeconds,
      remainingSeconds: Math.max(0, Math.ceil(this.#housekeeping.remainingMs(lease) / 1000)),
    });
    if (request.type === 'leases') return { type: 'leases', leases: [...leases.values()].map(describe), revision };
    const lease = leases.require(request.lease);
    const all = request.keys === true ? keyspace.leased(lease.id) : [];
    const budget = new ResponseBudget();
    const keys = all.filter((key) => budget.take(key.length)).map((key) => new Uint8Array(bytesOfKey(key)));
    return { type: 'lease', ...describe(lease), keys, more: keys.length < all.length, revision };
  }

  #store(): Store {
    const { ended, member } = this.#node;
    if (ended !== null) throw ended;
    if (member.state.machine instanceof Store) return member.state.machine;
    throw noStoreError(member, 'Revisions, transactions, leases and key watches');
  }
}

function asError(thrown: unknown): never {
  throw thrown instanceof Refusal ? thrown.toError() : thrown;
}
