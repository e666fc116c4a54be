import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import { checkOptions, pickOptions, type OptionRules } from '@hypersync/base/options';
import type { ReadLevel } from '@hypersync/interface';
import {
  checkKeyWatch,
  checkRequestFields,
  checkStoreRequest,
  KEY_WATCH,
  refuseUnconfirmedWipe,
  isStoreQuery,
  transactionOf,
  type KeyWatchBatch,
  type KeyWatchRequest,
  type KeyWrite,
  type LeaseActor,
  type LeaseInfo,
  type RangeRequest,
  type RequestLimits,
  type StoreCommand,
  type StoreQuery,
  type StoreRequest,
  type StoreResponse,
  type TxnRequest,
} from '@hypersync/kv-model';
import type { PacedWatch, ResponseRoom } from '@hypersync/network';
import {
  CHANGED,
  checkDeletionSize,
  complete,
  decodePlainPut,
  isVisibleTo,
  keyOf,
  KeyWatch,
  Pacer,
  QueryScheduler,
  readLeasedKeys,
  readRange,
  readResponse,
  Refusal,
  requestLimitsOf,
  resultLost,
  StepMeter,
  Store,
  StoreReader,
  UNCHANGED,
  viewSmallValue,
  type Lease,
  type Proposal,
  type RecordBatch,
  type RecordView,
  type StoredEntry,
  type StoreState,
  type WatcherOptions,
  type Work,
} from '@hypersync/state';
import { isKeyed } from '../plugins/requests.ts';
import {
  CALL_OPTIONS,
  CommandOp,
  PROPOSE_OPTIONS,
  READ_OPTIONS,
  type CallOptions,
  type Committed,
  type ProposeOptions,
} from '../requests/calls.ts';
import { findLargeWrite } from '../requests/large-write.ts';
import type { MemberCapacity } from '../requests/member-limits.ts';
import { roomForQuery, roomForResult } from '../requests/response-room.ts';
import { canShareCommand, LeaseRenewals } from '../requests/lease-renewals.ts';
import { MigratedError } from '../requests/state-call.ts';
import { LargeCommands } from './large-commands.ts';
import { executeWithoutStore, noStoreError } from './store-fallback.ts';
import type { StoreHost } from './store-host.ts';
import type { StoreHousekeeping } from './store-housekeeping.ts';

/** The options of a request to the built-in store. */
export interface StoreOptions extends ProposeOptions {
  /** The consistency level of a query. The default is the mechanism's strongest. */
  readonly level?: ReadLevel;
  /** @internal Confines the request to the leases of one owner. A listener sets it under an access policy. */
  readonly actor?: LeaseActor | undefined;
  /**
   * Lets the keys and values of a page share buffers with other data, which is much cheaper to allocate and collect. It
   * suits a listener, which encodes them and drops them.
   * @internal
   */
  readonly poolsBytes?: boolean;
  /** @internal Delays reading the response until the listener has memory for it. */
  readonly room?: ResponseRoom | undefined;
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
  /** @internal Whether `next` has returned every change up to the node's current revision. */
  readonly isSynced: boolean;
  /**
   * Resolves to true when there may be a batch, and to false once the watch has ended. Calling `ready` and then `poll`
   * has the effect of `next`, but lets the caller wait for memory before the changes are read.
   * @internal
   */
  ready(): Promise<boolean>;
  /** @internal Returns the next batch, or null if there is none yet. */
  poll(): Promise<KeyWatchBatch | null>;
  /** @internal Like `poll`, but it leaves the values in the store, from where the `reader` can get them. */
  pollEntries(reader: () => StoreReader): Promise<RecordBatch<StoredEntry> | null>;
  /**
   * Returns at once the next whole revisions that take at most `maxBytes`, or null if the watch must be polled instead.
   * Its changes are shared with other watches, so they must not be modified.
   * @internal
   */
  takeSmall(maxBytes: number): KeyWatchBatch | null;
}

/** The options of a key watch. */
export interface WatchOptions extends CallOptions, WatcherOptions {
  /**
   * Lets watches return the same object for the same change, so that a listener can encode it once for all of them. The
   * caller must then not modify a change.
   */
  readonly sharesChanges?: boolean;
}

/** How often a query of the current revision starts again because that was compacted while it was being read. */
const QUERY_RETRIES = 3;

const STORE_OPTIONS: OptionRules<StoreOptions> = {
  level: 'string?',
  actor: 'object?',
  poolsBytes: 'boolean?',
  room: 'object?',
  ...PROPOSE_OPTIONS,
};

const WATCH_OPTIONS: OptionRules<WatchOptions> = {
  sharesChanges: 'boolean?',
  omitsCompactedPrevious: 'boolean?',
  ...CALL_OPTIONS,
};

/** The data model of the built-in store, as one node offers it: ranges, transactions, leases and key watches. */
export class NodeStore {
  readonly #node: StoreHost;
  readonly #housekeeping: StoreHousekeeping;
  readonly #largeCommands: LargeCommands;
  readonly #renewals = new LeaseRenewals((op, options) => this.#node.propose(op, options));
  readonly #queries = new QueryScheduler();
  readonly #pacer = new Pacer();
  readonly #watches = new Set<KeyWatch>();
  #limits: { readonly epoch: object; readonly bound: MemberCapacity; readonly limits: RequestLimits } | null = null;

  /** @internal */
  constructor(node: StoreHost, housekeeping: StoreHousekeeping) {
    this.#node = node;
    this.#housekeeping = housekeeping;
    this.#largeCommands = new LargeCommands(node);
  }

  /** Whether the current epoch has the full data model. Otherwise only listing and plain writes work. */
  get isAvailable(): boolean {
    return this.#node.isMember && this.#node.member.state.machine instanceof Store;
  }

  /** @internal Whether the mechanism holds the keys itself, and answers gets, lists and deletes. */
  get isKeyed(): boolean {
    return this.#node.isMember && isKeyed(this.#node.member.deps.plugin);
  }

  /** @internal The limits on a request in the current epoch. A node that waits to join has those of a new cluster. */
  get limits(): RequestLimits {
    if (!this.#node.isMember) return requestLimitsOf();
    const { epoch } = this.#node.member.genesis;
    const bound = this.#node.capacities.transactionOperations;
    if (this.#limits?.epoch !== epoch || this.#limits.bound !== bound) {
      const ofMembers = { memberOperations: bound.transactionOperations, smallestMember: bound.node };
      const ofCluster = requestLimitsOf(epoch.store);
      const isLower = bound.transactionOperations < LIMITS.txnTotalOperations;
      this.#limits = { epoch, bound, limits: isLower ? { ...ofCluster, ...ofMembers } : ofCluster };
    }
    return this.#limits.limits;
  }

  /** @internal Whether the store is available and loaded, and the node is running. */
  get isReadable(): boolean {
    return this.#node.ended === null && this.isAvailable && this.#store().isUsable;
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
   * the same `session`. A range skips the reserved keys, unless it lies entirely among them.
   *
   * @throws HS-1008 or HS-2400 if the request is invalid.
   * @throws HS-2019 if the mechanism or the state machine does not support it.
   * @throws HS-2060 or HS-2401 to HS-2405 if the store refuses it. It has then changed nothing.
   * @throws The errors of `Node.propose` and `Node.read`.
   */
  execute<Request extends StoreRequest>(request: Request, options: StoreOptions = {}): Promise<StoreResponse<Request>> {
    // The path of a command avoids async functions, whose frames would stay in memory while thousands are pending.
    try {
      // A listener, which alone pools bytes, has decoded the request and made the options itself.
      if (options?.poolsBytes !== true) {
        checkOptions('node.store.execute', options, STORE_OPTIONS);
        checkRequestFields(request);
      }
      checkStoreRequest(request, this.limits);
      refuseUnconfirmedWipe(request);
      if (options.receipt !== undefined && isStoreQuery(request))
        throw new HyperSyncError(
          codes.invalidStoreRequest,
          `A ${request.type} request has no receipt, as it only reads.`,
        );
      return this.#execute(request, options) as Promise<StoreResponse<Request>>;
    } catch (thrown) {
      return Promise.reject(thrown);
    }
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
  watch(request: KeyWatchRequest, options: WatchOptions = {}): StoreWatch {
    checkOptions('node.store.watch', request, KEY_WATCH);
    checkOptions('node.store.watch', options, WATCH_OPTIONS);
    const { sharesChanges = false, omitsCompactedPrevious, ...callOptions } = options;
    const watch: KeyWatch = new KeyWatch(request, {
      store: () => this.#store(),
      // Without the barrier, a node that lags would start too early or take a valid revision for a future one.
      barrier: async () => {
        checkKeyWatch(request);
        if (this.#node.isInOldEpoch) await this.#node.untilRaised(callOptions);
        this.#store();
        await this.#node.readBarrier(callOptions);
      },
      sharesChanges,
      omitsCompactedPrevious,
      pacer: this.#pacer,
      isCurrent: () => this.#node.isReady,
      ended: () => this.#watches.delete(watch),
    });
    this.#watches.add(watch);
    return watch;
  }

  /**
   * Like `watch`, but it also works under a keyed mechanism. There, iterating throws HS-2061 as soon as a change may
   * have been missed.
   */
  watchKeys(request: KeyWatchRequest, options: WatchOptions = {}): PacedWatch<KeyWatchBatch> {
    checkOptions('node.store.watchKeys', request, KEY_WATCH);
    checkOptions('node.store.watchKeys', options, WATCH_OPTIONS);
    const { mechanism, ended } = this.#node;
    this.#node.requireRaised();
    if (!this.isKeyed || ended !== null) return this.watch(request, options);
    return mechanism.watches.open(request, mechanism.requests);
  }

  /**
   * Starts a long read of this node's copy, which may lag. The caller must close it.
   *
   * @throws HS-2019 if the store is not available, or HS-2020 while it is being loaded.
   * @internal
   */
  openReader(): StoreReader {
    return new StoreReader(this.#store(), this.#pacer);
  }

  /** @internal Reads a key of this node's copy in place, or returns null if that needs a reader. */
  viewSmallValue(key: Uint8Array, revision: number, maxValueBytes: number): RecordView | null {
    return viewSmallValue(this.#store().state.keyspace, keyOf(key), revision, maxValueBytes);
  }

  /** @internal Returns what to wait for until a listener has memory for the response to a query, or null. */
  roomFor(query: StoreQuery, room: ResponseRoom | undefined): Promise<void> | null {
    if (room === undefined) return null;
    const state = (): StoreState | null => (this.isReadable ? this.#store().state : null);
    return roomForQuery(room, query, { entryBytes: this.limits.requestBytes, state });
  }

  /** @internal Runs a short part of a read, in turn with those of all readers and watches. */
  pace<T>(step: () => T): Promise<T> {
    return this.#pacer.run(step);
  }

  /** @internal Returns the ID by which etcd's clients know a lease, if this node has the lease now. */
  etcdIdOfLease(id: number): bigint | undefined {
    const store = this.isAvailable ? this.#store() : null;
    return store?.isUsable === true ? store.state.leases.etcdIdOf(id) : undefined;
  }

  /** @internal Whether this node's copy has another contender's claim on the lock to which a key belongs. */
  isBlockedByClaim(key: Uint8Array): boolean {
    return this.#store().state.leases.claims.blocks(keyOf(key));
  }

  /** @internal Reads a range from this node's copy, which may lag, without asking the cluster. */
  async readLocal(request: RangeRequest): Promise<StoreResponse<RangeRequest>> {
    return (await this.#query(request, {}).catch(asError)) as StoreResponse<RangeRequest>;
  }

  /** @internal Answers a query from this node's copy, which may lag. Without the store, it is linearizable. */
  queryLocally(query: StoreQuery, actor?: LeaseActor): Promise<StoreResponse> {
    return this.isAvailable ? this.#query(query, { actor }).catch(asError) : this.#executeWithoutStore(query, {});
  }

  /** @internal Returns the response to a command that has been applied with this result. */
  responseTo(command: StoreCommand, result: Uint8Array | null): Promise<StoreResponse> {
    return this.#readResponse(this.#store(), command, result).catch(asError);
  }

  /** @internal Makes the watches check whether they can go on. Call when the epoch changes or the node ends. */
  recheckWatches(): void {
    for (const watch of this.#watches) watch.wake();
  }

  /** @internal Carries out a write to a key that exceeds one log entry. Returns null for any other proposal. */
  proposeIfLarge(proposal: Proposal, options: ProposeOptions): Promise<Committed> | null {
    const write = findLargeWrite(proposal);
    if (write === null || !this.isAvailable) return null;
    return this.#proposeLarge(write, options).catch(asError);
  }

  async #proposeLarge(write: KeyWrite, options: ProposeOptions): Promise<Committed> {
    const store = this.#store();
    const request = transactionOf(write);
    checkStoreRequest(request, this.limits);
    const committed = await this.#largeCommands.propose(new CommandOp(request), options, true);
    if (write.expected === undefined) return { ...committed, answer: null };

    const { succeeded } = (await this.#readResponse(store, request, committed.answer)) as StoreResponse<TxnRequest>;
    if (succeeded) return { ...committed, answer: CHANGED };
    return { ...committed, answer: UNCHANGED, current: store.read(write.key)[0] ?? null };
  }

  #execute(request: StoreRequest, options: StoreOptions): Promise<StoreResponse> {
    if (this.#node.isInOldEpoch) return this.#node.untilRaised(options).then(() => this.#execute(request, options));
    const hasStore = this.#node.member.state.machine instanceof Store;
    const response = hasStore ? this.#executeInStore(request, options) : this.#executeWithoutStore(request, options);
    return response.catch((thrown: unknown) => {
      const hasLostStore = hasStore && !this.isAvailable && errorFrom(thrown).code === codes.unsupportedOperation;
      if (!hasLostStore && !(thrown instanceof MigratedError)) throw thrown;
      // A migration has overtaken the request before it had an effect, so the new mechanism gets it.
      options.readmit?.();
      return this.#execute(request, options);
    });
  }

  #executeWithoutStore(request: StoreRequest, options: StoreOptions): Promise<StoreResponse> {
    const execute = (): Promise<StoreResponse> => executeWithoutStore(this.#node, request, options).catch(asError);
    const waiting = request.type === 'range' ? this.roomFor(request, options.room) : null;
    return waiting?.then(execute) ?? execute();
  }

  #executeInStore(request: StoreRequest, options: StoreOptions): Promise<StoreResponse> {
    const store = this.#store();
    if (isStoreQuery(request)) return this.#queryAfterBarrier(request, options);
    const isPlainRenewal = request.type === 'keep-alive' && request.claim === undefined && canShareCommand(options);
    if (isPlainRenewal) return this.#renewals.renew(request.lease, options);
    const { node, limit, deletionBytes } = this.#node.capacities.deletionBytes;
    const checking = checkDeletionSize(store, request, { node, limit, deletion: deletionBytes }, this.#pacer);
    if (checking === null) return this.#propose(store, request, options);
    return checking.then(() => this.#propose(this.#store(), request, options));
  }

  async #queryAfterBarrier(query: StoreQuery, options: StoreOptions): Promise<StoreResponse> {
    try {
      await this.#node.readBarrier(pickOptions(options, READ_OPTIONS));
      const waiting = this.roomFor(query, options.room);
      if (waiting !== null) await waiting;
      return await this.#query(query, options);
    } catch (thrown) {
      return asError(thrown);
    }
  }

  #propose(store: Store, command: StoreCommand, options: StoreOptions): Promise<StoreResponse> {
    const op = new CommandOp(options.actor === undefined ? command : { ...command, actor: options.actor });
    const isLarge = op.value.length > LIMITS.proposalBytes && command.type !== 'restore-chunk';
    const committed = isLarge ? this.#largeCommands.propose(op, options) : this.#node.propose(op, options);
    return committed.then(({ answer, certificate: receipt }) => {
      if (options.receipt !== undefined)
        return this.#readResponse(store, command, answer, options.room).then((one) => ({ ...one, receipt }), asError);
      const revision = command.type === 'put' ? decodePlainPut(answer) : null;
      return revision === null
        ? this.#readResponse(store, command, answer, options.room).catch(asError)
        : { type: 'put', revision };
    }, asError);
  }

  async #readResponse(
    store: Store,
    command: StoreCommand,
    result: Uint8Array | null,
    room?: ResponseRoom,
  ): Promise<StoreResponse> {
    const { state } = store;
    const check = (): void => {
      if (!store.isUsable || store.state !== state) throw resultLost();
    };
    const waiting = room === undefined ? null : roomForResult(room, command, result, this.limits.requestBytes);
    if (waiting !== null) await waiting.then(check);
    return this.#queries.run(readResponse(state.keyspace, command, result), check);
  }

  /**
   * Commands are applied while a long query runs. The query reads one revision, and starts again if that revision is
   * compacted meanwhile.
   */
  async #query(request: StoreQuery, options: StoreOptions, retries = QUERY_RETRIES): Promise<StoreResponse> {
    if (request.type === 'lease' && request.keys === true) while (this.#store().isBusy) await this.#store().untilIdle();
    const { state } = this.#store();
    const { keyspace } = state;
    const named = request.type === 'range' ? request.revision : undefined;
    const revision = named || keyspace.state.revision;
    const work =
      request.type === 'range'
        ? readRange(keyspace, request, options.poolsBytes)
        : this.#describeLeases(state, request, options.actor);
    // A page is bounded, so the last attempt reads it without pausing. No compaction can then overtake the read.
    if (retries === 0 && !(request.type === 'range' && request.count === true)) return complete<StoreResponse>(work);
    let isOvertaken = false;
    try {
      return await this.#queries.run<StoreResponse>(work, () => {
        isOvertaken = this.#store().state !== state || revision < keyspace.state.compactRevision;
        if (isOvertaken) throw new Refusal('compacted', keyspace.state.compactRevision);
      });
    } catch (thrown) {
      if (!isOvertaken || retries === 0) throw thrown;
      return this.#query(request, options, retries - 1);
    }
  }

  *#describeLeases(
    { keyspace, leases }: StoreState,
    request: Exclude<StoreQuery, RangeRequest>,
    actor: LeaseActor | undefined,
  ): Work<StoreResponse> {
    const { revision } = keyspace.state;
    const describe = (lease: Lease): LeaseInfo => ({
      lease: lease.id,
      ...(lease.wideId !== undefined && { wideLease: lease.wideId }),
      ttlSeconds: lease.ttlSeconds,
      remainingSeconds: Math.max(0, Math.ceil(this.#housekeeping.remainingMs(lease) / 1000)),
    });
    if (request.type === 'lease') {
      const lease = describe(leases.require(request.lease, actor));
      const attached =
        request.keys === true ? yield* readLeasedKeys(keyspace, lease.lease, request.after) : { keys: [], more: false };
      return { type: 'lease', ...lease, ...attached, revision };
    }
    const meter = new StepMeter();
    const described: LeaseInfo[] = [];
    // Commands change the table during the pauses.
    const current = [...leases.values()];
    for (const lease of current) {
      if (isVisibleTo(lease, actor)) described.push(describe(lease));
      if (meter.isFullAfter()) yield;
    }
    return { type: 'leases', leases: described, revision };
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
