import { codes, LIMITS, systemRandom, type HyperSyncError, type JsonObject, type JsonValue } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { type OptionRules } from '@hypersync/base/options';
import { NEW_SESSION, type SessionToken } from '@hypersync/interface';
import type { ResumePosition, StoreConnection } from '@hypersync/network';
import {
  checkKeyWatch,
  KEY_WATCH,
  type KeyWatchBatch,
  type KeyWatchRequest,
  type OperationList,
  type ReceiptKind,
  type SnapshotPart,
  type SnapshotReceipt,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { invalidArgument } from './arguments/complaints.ts';
import { jsonText } from './arguments/json-text.ts';
import { checkCallOptions, QUERY, RECEIPT } from './arguments/options.ts';
import { checkBytes } from './arguments/request-shape.ts';
import { checkConnectOptions, connectionFor, type CheckedOptions, type ConnectOptions } from './connect-options.ts';
import { Election } from './election.ts';
import { KeyValueStore } from './key-value-store.ts';
import { checkTextKey, typedValueOf } from './keys.ts';
import { Leases } from './leases.ts';
import { ACQUIRE, LEAVE_TIMEOUT_MS, Lock, type LockDeps, type LockOptions } from './lock.ts';
import { LockQueue } from './lock-queue.ts';
import { Crdt } from './operations/crdt.ts';
import { follow, type FollowOptions } from './operations/follow.ts';
import { Gossip } from './operations/gossip.ts';
import { Siblings } from './operations/siblings.ts';
import { Agreement } from './operations/agreement.ts';
import { Tree } from './operations/tree.ts';
import { PersonalData } from './personal-data.ts';
import { MIGRATION, type MigrationRequest, type MigrationSummary } from './requests/administration.ts';
import { Dispatcher } from './requests/dispatcher.ts';
import type { NodeStatus } from './requests/node-status.ts';
import { update } from './requests/update.ts';
import {
  deleteRequest,
  putRequest,
  tookEffect,
  WRITE,
  WRITE_WITH_RECEIPT,
  type Found,
  type Submitted,
  type WriteOptions,
  type Written,
} from './requests/values.ts';
import { Retrier } from './retry.ts';
import type { CommandOptions, ReceiptOptions, RequestOptions } from './store-access.ts';
import { bytesOf, Value, type Writable } from './value.ts';
import { DecisionCursor, type WatchEvent } from './watches/decision-cursor.ts';
import { KeyCursor } from './watches/key-cursor.ts';
import { ResumableWatch } from './watches/resumable-watch.ts';

/** Long enough for proof-of-stake, which takes more than 10 s to finalize some writes. */
const DEFAULT_TIMEOUT_MS = 30_000;

const TRY_LOCK: OptionRules<Omit<LockOptions, 'onDelay'>> = {
  ttlSeconds: 'any',
  timeoutMs: 'positive?',
  signal: 'signal?',
};
const EXECUTE: OptionRules<RequestOptions & ReceiptOptions> = { ...QUERY, ...RECEIPT };
const PART: OptionRules<SnapshotPart> = {
  id: 'string',
  offset: 'integer',
  data: 'bytes',
  more: 'boolean',
  exact: 'boolean',
  allowWeaker: 'boolean?',
};

const onLeaveFailed = bestEffortErrorHandler('Leaving the queue of a lock');

/**
 * Client of a cluster. Connects to a node that answers, fails over when that node is lost or partitioned, and retries
 * unanswered requests.
 * A write takes effect at most once. Mechanisms without total order cannot deduplicate retries, so there a write that
 * may have taken effect fails with HS-2058 instead of being retried.
 *
 * Use `kv` for keys. `propose`, `read`, `update` and `delete` reach the same keys without revisions, and are for
 * applications that need a decision's position or certificate.
 */
export class Client implements AsyncDisposable {
  /** Ranges, transactions and watches of keys, with revisions. */
  readonly kv: KeyValueStore;
  readonly leases: Leases;
  readonly personalData: PersonalData;
  /** The operations of crdt. */
  readonly crdt: Crdt = new Crdt(this);
  /** The operations of gossip. */
  readonly gossip: Gossip = new Gossip(this);
  /** The operations of vector-clock. */
  readonly siblings: Siblings = new Siblings(this);
  /** The operations of geometric-consensus and riemannian-barycenter. */
  readonly agreement: Agreement = new Agreement(this);
  /** The operations of merkle-tree. */
  readonly tree: Tree = new Tree(this);
  readonly #connection: StoreConnection;
  readonly #retrier: Retrier;
  readonly #dispatcher: Dispatcher;
  readonly #options: CheckedOptions;
  /** The leases of lock contenders that wait or are leaving. `close` revokes them. */
  readonly #idleLeases = new Set<number>();
  #closed: Promise<void> | undefined;

  constructor(options: ConnectOptions) {
    this.#options = checkConnectOptions(options);
    const onProgress = (): void => {
      if (options.timeoutMs === undefined) this.#retrier.noteProgress();
      options.onProgress?.();
    };
    this.#connection = connectionFor({ ...this.#options, onProgress });
    const { addresses } = this.#options;
    const leave = addresses.length > 1 ? (cause?: HyperSyncError) => this.#connection.leave(cause) : null;
    this.#retrier = new Retrier(options.timeoutMs ?? DEFAULT_TIMEOUT_MS, leave);
    const random = options.random ?? systemRandom;
    this.#dispatcher = new Dispatcher(this.#connection, this.#retrier, random, options.session ?? NEW_SESSION);
    this.personalData = new PersonalData((request) => this.#connection.personalData(request), this.#retrier);
    this.leases = new Leases(this, random);
    this.kv = new KeyValueStore(this, this.leases);
  }

  /**
   * What this client has read and written under causal consistency. A node catches up to this token before it answers
   * the client. The token is plain data, so another process can continue the session.
   */
  get session(): SessionToken {
    return this.#dispatcher.session;
  }

  /**
   * Writes a value under a key and waits until the cluster has agreed on it.
   * After any error, `mayHaveTakenEffect` tells whether the write may have been decided.
   * @throws HS-2406 for a value or an option that cannot be honored.
   * @throws HS-2018 or HS-2019 if the mechanism rejects or does not support the operation.
   * @throws HS-2210 to HS-2213 for authentication, permission, limit and connection errors.
   */
  async propose<T extends Writable>(
    key: string,
    value: T,
    options: WriteOptions & ReceiptOptions = {},
  ): Promise<Written<T>> {
    const common = checkCallOptions('propose', options, WRITE_WITH_RECEIPT);
    const request = putRequest(key, value, options);
    const answer = await this.#dispatcher.write(request, common);
    const { position, certificate, node, current, result } = answer;
    const own = options.expected === undefined && result !== null && { result: new Value(result) };
    const written = { success: tookEffect(request, answer), value, position, certificate, node, ...own };
    return current === undefined ? written : { ...written, current: current && new Value(current) };
  }

  /**
   * Read-modify-write: replaces exactly the values it read with the result of `merge`. Use it to resolve siblings and
   * to avoid lost updates. `merge` may be asynchronous, and is called again if a concurrent write wins.
   * The key keeps its lease. Under total order an existing key is therefore written by a transaction, so the result
   * has no certificate, and its position is that of the read.
   * @throws HS-2019 if the mechanism has neither total order nor siblings.
   */
  async update<T extends Writable>(
    key: string,
    merge: (values: readonly Value[]) => T | PromiseLike<T>,
    options: CommandOptions = {},
  ): Promise<Written<T>> {
    const common = checkCallOptions('update', options);
    if (typeof merge !== 'function')
      throw invalidArgument('The second argument of update must be a function.', 'To write a value, use kv.put.');
    const timeoutMs = common.timeoutMs ?? this.#retrier.timeoutMs;
    return update({ client: this, dispatcher: this.#dispatcher, timeoutMs }, key, merge, common);
  }

  /**
   * Mutates a CRDT (counter, set, map, text or list). Concurrent mutations by other clients are merged.
   * @param mutation Bytes from `encodeMutation` of the mechanism's package.
   */
  async mutate(key: string, mutation: Uint8Array, options: CommandOptions = {}): Promise<void> {
    checkTextKey(key, LIMITS.storeKeyBytes);
    checkBytes('mutation', mutation);
    await this.#dispatcher.write({ key, value: mutation, kind: 'mutate' }, checkCallOptions('mutate', options));
  }

  /** Deletes a key, if the mechanism supports deletion. Returns false only if the `expected` comparison failed. */
  async delete(key: string, options: WriteOptions = {}): Promise<boolean> {
    const common = checkCallOptions('delete', options, WRITE);
    const request = deleteRequest(key, options);
    return tookEffect(request, await this.#dispatcher.write(request, common));
  }

  /**
   * Submits a command for a custom state machine, or a value that only needs ordering. Returns the state machine's
   * result, if any.
   */
  submit(command: Writable, options?: CommandOptions): Promise<Value | null>;
  /** Like `submit`, but returns the result together with its receipt. */
  submit(command: Writable, options: CommandOptions & { readonly receipt: ReceiptKind }): Promise<Submitted>;
  async submit(command: Writable, options: ReceiptOptions = {}): Promise<Value | null | Submitted> {
    // The caller may use its buffer again before the last attempt is sent.
    const value = new Uint8Array(bytesOf(command));
    const answer = await this.#dispatcher.write({ value }, checkCallOptions('submit', options, RECEIPT));
    const result = answer.result === null ? null : new Value(answer.result);
    return options.receipt ? { result, receipt: answer.certificate } : result;
  }

  /** Reads a key at the given consistency level; by default, the strongest that the mechanism supports. */
  async read(key: string, options: RequestOptions = {}): Promise<Found> {
    const { typed, ...answer } = await this.#dispatcher.read(key, checkCallOptions('read', options, QUERY));
    const values = answer.values.map((bytes) => new Value(bytes));
    return { ...answer, values, value: values.at(-1), ...(typed && { typed: typed.map(typedValueOf) }) };
  }

  /** Lists the running mechanism's own operations, with their JSON Schemas. */
  async operations(options: CommandOptions = {}): Promise<OperationList> {
    return this.#retrier.query(checkCallOptions('operations', options), () => this.#connection.operations());
  }

  /**
   * Calls one of the mechanism's own operations, and returns its output.
   * @throws HS-2306 if the input does not match the operation's schema.
   * @throws The errors of `propose`.
   */
  async call(name: string, input: object = {}, options: CommandOptions = {}): Promise<JsonObject> {
    const call = { name, input: JSON.parse(jsonText(input, codes.invalidRequest)) as JsonObject };
    return (await this.#dispatcher.call(call, checkCallOptions('call', options))).output;
  }

  /**
   * Yields the outputs of an operation that reads a stream: the first at once, and then each that advances the cursor.
   * If its node is lost, it continues at another one. To resume later, pass an output's `cursor` in the input.
   */
  follow(name: string, input: object = {}, options: FollowOptions = {}): AsyncIterableIterator<JsonObject> {
    const common = checkCallOptions('follow', options);
    return follow(this, name, input, { ...common, timeoutMs: common.timeoutMs ?? this.#retrier.timeoutMs });
  }

  /**
   * Sends a part of a snapshot file to a mechanism without total order. The last part waits for the restore, however
   * long that takes, and is not retried. After an error, send the file again from its start.
   */
  async restore(part: SnapshotPart, options: CommandOptions = {}): Promise<SnapshotReceipt> {
    const common = checkCallOptions('restore', options);
    checkCallOptions('restore', part, PART);
    const send = (): Promise<SnapshotReceipt> => this.#connection.restore(part);
    return part.more ? this.#retrier.query(common, send) : this.#retrier.once(common, send);
  }

  /**
   * Streams decisions, starting now or at `from`, along with the events of the connected node. If the connection is
   * lost, the watch resumes at another node and reports any missing decisions as a `gap`.
   * Iterating throws the last error if no node accepts the watch within the timeout.
   */
  watch(from?: ResumePosition, options: CommandOptions = {}): AsyncIterableIterator<WatchEvent> {
    const common = checkCallOptions('watch', options);
    return new ResumableWatch(
      new DecisionCursor(this.#connection, from, common.onOutage !== undefined),
      this.#retrier,
      common,
    );
  }

  /**
   * Sends a request to the built-in store. A query is linearizable by default, and a command takes effect at most once.
   * @throws HS-1008 or HS-2400 if the request is invalid.
   * @throws HS-2019 if the mechanism does not support it.
   * @throws HS-2060 or HS-2401 to HS-2405 if the store refuses it. It has then changed nothing.
   * @throws The errors of `propose`.
   */
  async execute<Request extends StoreRequest>(
    request: Request,
    options: RequestOptions & ReceiptOptions = {},
  ): Promise<StoreResponse<Request>> {
    return this.#dispatcher.execute(request, checkCallOptions('execute', options, EXECUTE));
  }

  /**
   * Streams the changes to a range of keys. The first batch is empty and confirms the start. If its node is lost or has
   * no quorum, the watch resumes at another one, without gaps or duplicates. Iterating throws HS-2401 if changes were
   * compacted before they were delivered, and the last error if no node accepts the watch within the timeout.
   * Without total order a watch cannot resume, and iterating throws HS-2061 as soon as a change may have been missed.
   * @throws HS-1008 or HS-2400 if the request is invalid.
   */
  watchKeys(request: KeyWatchRequest, options: CommandOptions = {}): AsyncIterableIterator<KeyWatchBatch> {
    const common = checkCallOptions('watchKeys', options);
    checkCallOptions('watchKeys', request, KEY_WATCH);
    checkKeyWatch(request);
    return new ResumableWatch(new KeyCursor(this.#connection, request), this.#retrier, common);
  }

  /**
   * Waits for a lock. Contenders get it in the order in which they asked. It is not reentrant.
   * @throws HS-2403 if the lease is lost during the wait, unless `timeoutMs` lets the wait start again.
   * @throws The errors of `execute`.
   */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    checkCallOptions('lock', options, ACQUIRE);
    return Lock.acquire(this.#lockDeps(name), '', options);
  }

  /** Like `lock`, but returns undefined if the lock is held or awaited, or a former holder may still be acting. */
  async tryLock(name: string, options: Omit<LockOptions, 'onDelay'> = {}): Promise<Lock | undefined> {
    checkCallOptions('tryLock', options, TRY_LOCK);
    return Lock.tryAcquire(this.#lockDeps(name), '', options);
  }

  /** Returns the leader election with this name. */
  election(name: string): Election;
  election(name: string, misplaced: object = {}): Election {
    // Other libraries take a TTL here, which belongs to the campaign.
    checkCallOptions('election', misplaced, {});
    return new Election(this.#lockDeps(name));
  }

  /** Returns the node's status: mechanism, leader, members and remaining fault tolerance. */
  async status(options: CommandOptions = {}): Promise<NodeStatus> {
    const status = await this.#retrier.query(checkCallOptions('status', options), () => this.#connection.status());
    return status as NodeStatus;
  }

  /** Returns what a migration would do and what prevents it, without starting it. */
  async planMigration(request: MigrationRequest, options: CommandOptions = {}): Promise<MigrationSummary> {
    checkCallOptions('planMigration', request, MIGRATION);
    return this.admin('plan', request, checkCallOptions('planMigration', options));
  }

  /**
   * Asks the node to migrate the cluster to another mechanism. The request is not retried, and only a `timeoutMs` of
   * its own limits it.
   */
  async migrate(request: MigrationRequest, options: CommandOptions = {}): Promise<MigrationSummary> {
    checkCallOptions('migrate', request, MIGRATION);
    return this.admin('migrate', request, checkCallOptions('migrate', options));
  }

  /** Like {@link planMigration} for the command `plan` and {@link migrate} for `migrate`. */
  admin(
    command: 'plan' | 'migrate',
    body: MigrationRequest | JsonValue,
    options?: CommandOptions,
  ): Promise<MigrationSummary>;
  admin(command: string, body: JsonValue, options?: CommandOptions): Promise<JsonValue>;
  async admin(command: string, body: MigrationRequest | JsonValue, options: CommandOptions = {}): Promise<JsonValue> {
    return this.#retrier.once(checkCallOptions('admin', options), () =>
      this.#connection.admin(command, body as JsonValue),
    );
  }

  /**
   * Ends all calls and watches, and leaves the queues of the locks and elections that this client waits for. Leases and
   * held locks are no longer renewed, and expire, because their work may not have stopped.
   *
   * Await the result before `process.exit`. It takes at most 2 s and never rejects, so its type also lets a program
   * ignore it.
   */
  close(): void & PromiseLike<void> {
    this.#closed ??= this.#close();
    return this.#closed as void & Promise<void>;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Closes the connection at once, so that it is never half open. A second client then leaves the lock queues. */
  async #close(): Promise<void> {
    const idle = [...this.#idleLeases];
    const { address } = this.#connection;
    this.leases.stopAll();
    this.#connection.close();
    if (idle.length === 0) return;
    const addresses = this.#options.addresses.toSorted((a, b) => Number(b === address) - Number(a === address));
    const client = new Client({ ...this.#options, addresses, timeoutMs: LEAVE_TIMEOUT_MS });
    await Promise.all(idle.map((lease) => client.leases.revoke(lease, { holderStopped: true }).catch(onLeaveFailed)));
    await client.close();
  }

  #lockDeps(name: string): LockDeps {
    return { kv: this.kv, leases: this.leases, queue: new LockQueue(this.kv, name), idleLeases: this.#idleLeases };
  }
}
