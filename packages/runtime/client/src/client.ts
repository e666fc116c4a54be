import { codes, HyperSyncError, systemRandom, type JsonObject, type JsonValue } from '@hypersync/base';
import { NEW_SESSION, type ReadLevel, type SessionToken } from '@hypersync/interface';
import { connectClient, type StoreConnection, type ClientOptions, type ResumePosition } from '@hypersync/network';
import {
  checkKeyWatch,
  type KeyWatchBatch,
  type KeyWatchRequest,
  type OperationList,
  type SnapshotPart,
  type SnapshotReceipt,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { FollowLeader } from './follow-leader.ts';
import { ByzantineConnection } from './byzantine-connection.ts';
import { Election } from './election.ts';
import { KeyValueStore } from './key-value-store.ts';
import { typedValueOf } from './keys.ts';
import { Leases } from './leases.ts';
import { Lock, type LockDeps, type LockOptions } from './lock.ts';
import { LockQueue } from './lock-queue.ts';
import { Crdt } from './operations/crdt.ts';
import { follow, type FollowOptions } from './operations/follow.ts';
import { Gossip } from './operations/gossip.ts';
import { Siblings } from './operations/siblings.ts';
import { Agreement } from './operations/agreement.ts';
import { Tree } from './operations/tree.ts';
import { PersonalData } from './personal-data.ts';
import { migrationBody, type MigrationRequest, type MigrationSummary } from './requests/administration.ts';
import { Dispatcher } from './requests/dispatcher.ts';
import type { NodeStatus } from './requests/node-status.ts';
import {
  deleteRequest,
  putRequest,
  tookEffect,
  type Found,
  type WriteOptions,
  type Written,
} from './requests/values.ts';
import { ResumableKeyWatch } from './resumable-key-watch.ts';
import { Retrier } from './retry.ts';
import type { CommandOptions, RequestOptions } from './store-access.ts';
import { ResumableWatch, type WatchEvent } from './resumable-watch.ts';
import { bytesOf, Value, type Writable } from './value.ts';

export type ConnectOptions = ClientOptions & {
  /**
   * Deadline for a call, including retries, in ms. Without one, a call times out after 30 s in which no large request
   * or reply has made progress.
   */
  readonly timeoutMs?: number;
  /**
   * Number of Byzantine nodes to tolerate (f); requires a mechanism that tolerates them and at least 2f + 1 addresses.
   * The client queries every node and accepts f + 1 matching replies. Watch events still come from a single node, and
   * so does a `certificate` until you verify it.
   * @default 0
   */
  readonly faulty?: number;
  /**
   * Whether a busy client switches to the leader. If false, it stays with the first node that answers, such as a nearby
   * one.
   * @default true
   */
  readonly followsLeader?: boolean;
  /** Causal session to continue: the `session` property of another client. */
  readonly session?: SessionToken;
};

/** Long enough for proof-of-stake, which takes more than 10 s to finalize some writes. */
const DEFAULT_TIMEOUT_MS = 30_000;

/**
 * Client of a cluster. Connects to a node that answers, fails over when that node is lost or partitioned, and retries
 * unanswered requests.
 * A write takes effect at most once. Mechanisms without total order cannot deduplicate retries, so there a write that
 * may have taken effect fails with HS-2058 instead of being retried.
 *
 * Use `kv` for keys. `propose`, `read`, `update` and `delete` reach the same keys without revisions, and are for
 * applications that need a decision's position or certificate.
 */
export class Client {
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

  constructor(options: ConnectOptions) {
    const onProgress = (): void => {
      if (options.timeoutMs === undefined) this.#retrier.noteProgress();
      options.onProgress?.();
    };
    this.#connection = connectionFor({ ...options, onProgress });
    const leave = options.addresses.length > 1 ? () => this.#connection.leave() : null;
    this.#retrier = new Retrier(options.timeoutMs ?? DEFAULT_TIMEOUT_MS, leave);
    const random = options.random ?? systemRandom;
    this.#dispatcher = new Dispatcher(this.#connection, this.#retrier, random, options.session ?? NEW_SESSION);
    this.personalData = new PersonalData((request) => this.#connection.personalData(request), this.#retrier);
    this.kv = new KeyValueStore(this);
    this.leases = new Leases(this, random);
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
   * @throws HS-2017 on timeout; the write may still take effect.
   * @throws HS-2058 if the write may have taken effect and cannot be retried safely.
   * @throws HS-2018 or HS-2019 if the mechanism rejects or does not support the operation.
   * @throws HS-2210 to HS-2213 for authentication, permission, limit and connection errors.
   */
  async propose<T extends Writable>(key: string, value: T, options: WriteOptions = {}): Promise<Written<T>> {
    const request = putRequest(key, value, options);
    const answer = await this.#dispatcher.write(request, options.timeoutMs);
    const { position, certificate, node, current } = answer;
    const written = { success: tookEffect(request, answer), value, position, certificate, node };
    return current === undefined ? written : { ...written, current: current && new Value(current) };
  }

  /**
   * Read-modify-write: replaces exactly the values it read with the result of `merge`. Use it to resolve siblings and
   * to avoid lost updates. `merge` is called again if a concurrent write wins.
   * @throws HS-2019 if the mechanism has neither total order nor siblings.
   */
  async update<T extends Writable>(
    key: string,
    merge: (values: readonly Value[]) => T,
    options: Pick<WriteOptions, 'timeoutMs'> = {},
  ): Promise<Written<T>> {
    const deadline = performance.now() + (options.timeoutMs ?? this.#retrier.timeoutMs);
    for (;;) {
      const { values, position } = await this.read(key, options);
      const value = merge(values);
      if (position.class === 'causal') {
        const answer = await this.#dispatcher.write({ key, value: bytesOf(value), seen: position }, options.timeoutMs);
        return { success: true, value, position: answer.position, certificate: answer.certificate, node: answer.node };
      }
      const current = values.at(-1)?.bytes ?? null;
      const written = await this.propose(key, value, { ...options, expected: current });
      if (written.success) return written;
      if (performance.now() >= deadline)
        throw new HyperSyncError(
          codes.requestTimeout,
          `The update of key "${key}" timed out because concurrent writes kept changing it.`,
        );
    }
  }

  /**
   * Mutates a CRDT (counter, set, map, text or list). Concurrent mutations by other clients are merged.
   * @param mutation Bytes from `encodeMutation` of the mechanism's package.
   */
  async mutate(key: string, mutation: Uint8Array, options: Pick<WriteOptions, 'timeoutMs'> = {}): Promise<void> {
    await this.#dispatcher.write({ key, value: mutation, kind: 'mutate' }, options.timeoutMs);
  }

  /** Deletes a key, if the mechanism supports deletion. Returns false only if the `expected` comparison failed. */
  async delete(key: string, options: WriteOptions = {}): Promise<boolean> {
    const request = deleteRequest(key, options);
    return tookEffect(request, await this.#dispatcher.write(request, options.timeoutMs));
  }

  /**
   * Submits a command for a custom state machine, or a value that only needs ordering. Returns the state machine's
   * result, if any.
   */
  async submit(command: Writable, options: Pick<WriteOptions, 'timeoutMs'> = {}): Promise<Value | null> {
    const { result } = await this.#dispatcher.write({ value: bytesOf(command) }, options.timeoutMs);
    return result === null ? null : new Value(result);
  }

  /** Reads a key at the given consistency level; by default, the strongest that the mechanism supports. */
  async read(key: string, options: { readonly level?: ReadLevel; readonly timeoutMs?: number } = {}): Promise<Found> {
    const { typed, ...answer } = await this.#dispatcher.read(key, options.level, options.timeoutMs);
    const values = answer.values.map((bytes) => new Value(bytes));
    return { ...answer, values, value: values.at(-1), ...(typed && { typed: typed.map(typedValueOf) }) };
  }

  /** Lists the running mechanism's own operations, with their JSON Schemas. */
  operations(options: CommandOptions = {}): Promise<OperationList> {
    return this.#retrier.run(options.timeoutMs, () => this.#connection.operations());
  }

  /**
   * Calls one of the mechanism's own operations, and returns its output.
   * @throws HS-2306 if the input does not match the operation's schema.
   * @throws The errors of `propose`.
   */
  async call(name: string, input: object = {}, options: CommandOptions = {}): Promise<JsonObject> {
    return (await this.#dispatcher.call({ name, input: input as JsonObject }, options.timeoutMs)).output;
  }

  /**
   * Yields the outputs of an operation that reads a stream: the first at once, and then each that advances the cursor.
   * If its node is lost, it continues at another one. To resume later, pass an output's `cursor` in the input.
   */
  follow(name: string, input: object = {}, options: FollowOptions = {}): AsyncIterableIterator<JsonObject> {
    return follow(this, name, input, { ...options, timeoutMs: options.timeoutMs ?? this.#retrier.timeoutMs });
  }

  /**
   * Sends a part of a snapshot file to a mechanism without total order. The last part waits for the restore, however
   * long that takes, and is not retried. After an error, send the file again from its start.
   */
  restore(part: SnapshotPart): Promise<SnapshotReceipt> {
    const send = (): Promise<SnapshotReceipt> => this.#connection.restore(part);
    return part.more ? this.#retrier.run(undefined, send) : send();
  }

  /**
   * Streams decisions, starting now or at `from`, along with the events of the connected node. If the connection is
   * lost, the watch resumes at another node and reports any missing decisions as a `gap`.
   * @throws HS-2213 if no node answers within the call timeout.
   */
  watch(from?: ResumePosition): AsyncIterableIterator<WatchEvent> {
    return new ResumableWatch(
      (next) => this.#connection.watch(next),
      this.#retrier.timeoutMs,
      from,
      () => this.#retrier.leave(),
    );
  }

  /**
   * Sends a request to the built-in store. A query is linearizable by default, and a command takes effect at most once.
   * @throws HS-1008 or HS-2400 if the request is invalid.
   * @throws HS-2019 if the mechanism, the feature version or the node does not support it.
   * @throws HS-2060 or HS-2401 to HS-2405 if the store refuses it. It has then changed nothing.
   * @throws The errors of `propose`.
   */
  execute<Request extends StoreRequest>(
    request: Request,
    options: RequestOptions = {},
  ): Promise<StoreResponse<Request>> {
    return this.#dispatcher.execute(request, options);
  }

  /**
   * Streams the changes to a range of keys. The first batch is empty and confirms the start. If its node is lost or has
   * no quorum, the watch resumes at another one, without gaps or duplicates. Iterating throws HS-2401 if changes were
   * compacted before they were delivered, and the last error if no node accepts the watch within the call timeout.
   * Without total order a watch cannot resume, and iterating throws HS-2061 as soon as a change may have been missed.
   * @throws HS-1008 or HS-2400 if the request is invalid.
   */
  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch> {
    checkKeyWatch(request);
    return new ResumableKeyWatch((next) => this.#connection.watchKeys(next), request, this.#retrier);
  }

  /**
   * Waits for a lock. Contenders get it in the order in which they asked. It is not reentrant.
   * @throws HS-2403 if the lease is lost during the wait.
   * @throws The errors of `execute`.
   */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return Lock.acquire(this.#lockDeps(name), '', options);
  }

  /** Returns the leader election with this name. */
  election(name: string): Election {
    return new Election(this.#lockDeps(name));
  }

  /** Returns the node's status: mechanism, leader, members and remaining fault tolerance. */
  status(): Promise<NodeStatus>;
  /** The released signature, which keeps the types that programs derive from it with `ReturnType`. */
  status(): Promise<JsonValue>;
  status(): Promise<JsonValue> {
    return this.#retrier.run(undefined, () => this.#connection.status());
  }

  /** Returns what a migration would do and what prevents it, without starting it. */
  async planMigration(request: MigrationRequest): Promise<MigrationSummary> {
    return this.admin('plan', migrationBody(request));
  }

  /** Asks the node to migrate the cluster to another mechanism. The request is not retried. */
  async migrate(request: MigrationRequest): Promise<MigrationSummary> {
    return this.admin('migrate', migrationBody(request));
  }

  /** Like {@link planMigration} for the command `plan` and {@link migrate} for `migrate`. */
  admin(command: 'plan' | 'migrate', body: MigrationRequest | JsonValue): Promise<MigrationSummary>;
  admin(command: string, body: JsonValue): Promise<JsonValue>;
  admin(command: string, body: MigrationRequest | JsonValue): Promise<JsonValue> {
    return this.#connection.admin(command, body as JsonValue);
  }

  /** Closes the connections. Leases and locks are no longer renewed, and expire. */
  close(): void {
    this.leases.stopAll();
    this.#connection.close();
  }

  #lockDeps(name: string): LockDeps {
    return { kv: this.kv, leases: this.leases, queue: new LockQueue(this.kv, name) };
  }
}

function connectionFor(options: ConnectOptions): StoreConnection {
  const { faulty = 0, followsLeader = true } = options;
  if (faulty !== 0) return new ByzantineConnection(options, faulty);
  if (!followsLeader || options.addresses.length < 2) return connectClient(options);
  return new FollowLeader(options.addresses, (addresses) => connectClient({ ...options, addresses }));
}
