/** @file The calls of the etcd API that applications make. The field numbers are those of etcd's `rpc.proto`. */
import { revisionOf } from '../cluster/etcd-messages.ts';
import type { GrpcConnection } from '../cluster/grpc-client.ts';
import { field, FieldReader } from '../cluster/protobuf.ts';
import type { Change, Entry, Page, StoreClient, Watcher } from './store-client.ts';

/** The `target` of a comparison, and the field that holds its operand. */
const GUARDS = { version: { target: 0, operand: 4 }, revision: { target: 2, operand: 6 } } as const;

/** A write that happens only if a key has this version or revision. Both are 0 for a key that does not exist. */
export interface GuardedWrite {
  readonly key: string;
  readonly guard: keyof typeof GUARDS;
  readonly expected: number;
  /** Null deletes the key. */
  readonly value: string | null;
  readonly lease?: number | undefined;
}

/** The result of a guarded write. */
export interface Outcome {
  readonly succeeded: boolean;
  readonly revision: number;
  /** The key's entry, if the guard failed and expected the key to exist. */
  readonly current: Entry | undefined;
}

/** The calls that only the etcd API's workloads make. */
export interface EtcdCalls extends StoreClient {
  get(key: string): Promise<Entry | undefined>;
  writeIf(write: GuardedWrite): Promise<Outcome>;
  compact(revision: number): Promise<unknown>;
  grant(lease: number, ttlSeconds: number): Promise<unknown>;
  revoke(lease: number): Promise<unknown>;
  /** Returns the lease's new TTL in seconds, which is 0 if it has expired. One lease has one renewal at a time. */
  renew(lease: number): Promise<number>;
  /** @param from Starts the watch at this revision, and asks for the entries that changes replace. */
  watch(prefix: string, watcher: Watcher, from?: number): Promise<void>;
}

type Send = (message: Buffer) => void;

/** A client of the etcd API. All watches share one stream, and so do all lease renewals, as in etcd's Go client. */
export class EtcdClient implements EtcdCalls {
  readonly #connection: GrpcConnection;
  readonly #watchers = new Map<number, Watcher>();
  /** The watches that await confirmation. The server confirms watches in the order of their requests. */
  readonly #unconfirmed: { readonly watcher: Watcher; readonly confirmed: PromiseWithResolvers<void> }[] = [];
  readonly #renewals = new Map<number, PromiseWithResolvers<number>>();
  readonly #sendWatch: Send;
  readonly #sendRenewal: Send;

  constructor(connection: GrpcConnection) {
    this.#connection = connection;
    this.#sendWatch = connection.stream('/etcdserverpb.Watch/Watch', {
      onMessage: (message) => this.#onWatchResponse(message),
      onEnd: (error) => this.#failWatches(error ?? new Error('The server ended the stream of watches.')),
    });
    this.#sendRenewal = connection.stream('/etcdserverpb.Lease/LeaseKeepAlive', {
      onMessage: (message) => this.#onRenewal(message),
      onEnd: (error) => {
        for (const { reject } of this.#renewals.values())
          reject(error ?? new Error('The server ended the stream of renewals.'));
      },
    });
  }

  async put(key: string, value: string): Promise<number> {
    return revisionOf(await this.#call('KV/Put', [field(1, key), field(2, value)]));
  }

  putAll(pairs: readonly (readonly [string, string])[]): Promise<unknown> {
    const puts = pairs.map(([key, value]) => field(2, putOperation(key, value)));
    return this.#call('KV/Txn', puts);
  }

  async get(key: string): Promise<Entry | undefined> {
    return readRange(new FieldReader(await this.#call('KV/Range', [field(1, key)]))).entries[0];
  }

  async *pages(prefix: string, size = 0): AsyncGenerator<Page> {
    let key = prefix;
    let revision = 0;
    for (;;) {
      const request = [field(1, key), field(2, endOf(prefix)), field(3, size), field(4, revision)];
      const response = await this.#call('KV/Range', request);
      revision ||= revisionOf(response);
      const { entries, hasMore } = readRange(new FieldReader(response));
      yield { entries, revision };
      const last = entries.at(-1);
      if (!hasMore || last === undefined) return;
      key = `${last.key}\0`;
    }
  }

  async writeIf({ key, guard, expected, value, lease }: GuardedWrite): Promise<Outcome> {
    const { target, operand } = GUARDS[guard];
    const comparison = field(1, [field(2, target), field(3, key), field(operand, expected)]);
    const success = field(2, value === null ? field(3, field(1, key)) : putOperation(key, value, lease));
    const failure = expected === 0 ? [] : [field(3, field(1, field(1, key)))];
    const response = await this.#call('KV/Txn', [comparison, success, ...failure]);
    const succeeded = new FieldReader(response).find(2)?.integer === 1;
    const range = succeeded ? undefined : new FieldReader(response).find(3)?.nested().find(1)?.nested();
    return { succeeded, revision: revisionOf(response), current: range && readRange(range).entries[0] };
  }

  compact(revision: number): Promise<unknown> {
    return this.#call('KV/Compact', [field(1, revision)]);
  }

  grant(lease: number, ttlSeconds: number): Promise<unknown> {
    return this.#call('Lease/LeaseGrant', [field(1, ttlSeconds), field(2, lease)]);
  }

  revoke(lease: number): Promise<unknown> {
    return this.#call('Lease/LeaseRevoke', [field(1, lease)]);
  }

  renew(lease: number): Promise<number> {
    const renewal = Promise.withResolvers<number>();
    this.#renewals.set(lease, renewal);
    this.#sendRenewal(field(1, lease));
    return renewal.promise;
  }

  watch(prefix: string, watcher: Watcher, from?: number): Promise<void> {
    const confirmed = Promise.withResolvers<void>();
    this.#unconfirmed.push({ watcher, confirmed });
    const history = from === undefined ? [] : [field(3, from), field(6, 1)];
    this.#sendWatch(field(1, [field(1, prefix), field(2, endOf(prefix)), ...history]));
    return confirmed.promise;
  }

  close(): void {
    this.#connection.close();
  }

  #call(method: string, fields: readonly Buffer[]): Promise<Buffer> {
    return this.#connection.call(`/etcdserverpb.${method}`, Buffer.concat(fields));
  }

  #onWatchResponse(message: Buffer): void {
    const { id, isCreated, isCanceled, changes } = readWatchResponse(new FieldReader(message));
    if (isCanceled) return this.#failWatches(new Error('The server canceled a watch.'));
    const created = isCreated ? this.#unconfirmed.shift() : undefined;
    if (created !== undefined) {
      this.#watchers.set(id, created.watcher);
      created.confirmed.resolve();
    }
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return this.#failWatches(new Error(`The server named the unknown watch ${id}.`));
    for (const change of changes) watcher.onChange(change);
  }

  #failWatches(error: Error): void {
    for (const { confirmed } of this.#unconfirmed.splice(0)) confirmed.reject(error);
    for (const watcher of this.#watchers.values()) watcher.onError(error);
  }

  #onRenewal(message: Buffer): void {
    const lease = new FieldReader(message).find(2)?.integer ?? 0;
    const renewal = this.#renewals.get(lease);
    if (renewal === undefined) throw new Error(`The server renewed lease ${lease} without a request.`);
    this.#renewals.delete(lease);
    renewal.resolve(new FieldReader(message).find(3)?.integer ?? 0);
  }
}

/** Returns the first key after those with the prefix. The character `0` follows the slash. */
const endOf = (prefix: string): string => `${prefix.slice(0, -1)}0`;

function putOperation(key: string, value: string, lease?: number): Buffer {
  return field(2, [field(1, key), field(2, value), ...(lease === undefined ? [] : [field(3, lease)])]);
}

function readEntry(reader: FieldReader): Entry {
  const entry = { key: '', value: '', revision: 0 };
  while (reader.next()) {
    if (reader.number === 1) entry.key = reader.text();
    else if (reader.number === 3) entry.revision = reader.integer;
    else if (reader.number === 5) entry.value = reader.text();
  }
  return entry;
}

function readRange(reader: FieldReader): { readonly entries: readonly Entry[]; readonly hasMore: boolean } {
  const range = { entries: [] as Entry[], hasMore: false };
  while (reader.next()) {
    if (reader.number === 2) range.entries.push(readEntry(reader.nested()));
    else if (reader.number === 3) range.hasMore = reader.integer === 1;
  }
  return range;
}

function readChange(reader: FieldReader): Change {
  let isDelete = false;
  let entry: Entry | undefined;
  let previous: Entry | undefined;
  while (reader.next()) {
    if (reader.number === 1) isDelete = reader.integer === 1;
    else if (reader.number === 2) entry = readEntry(reader.nested());
    else if (reader.number === 3) previous = readEntry(reader.nested());
  }
  if (entry === undefined) throw new Error('An event has no entry.');
  return { key: entry.key, value: entry.value, revision: entry.revision, isDelete, previous };
}

interface WatchResponse {
  id: number;
  isCreated: boolean;
  isCanceled: boolean;
  readonly changes: Change[];
}

function readWatchResponse(reader: FieldReader): WatchResponse {
  const response: WatchResponse = { id: 0, isCreated: false, isCanceled: false, changes: [] };
  while (reader.next()) {
    if (reader.number === 2) response.id = reader.integer;
    else if (reader.number === 3) response.isCreated = reader.integer === 1;
    else if (reader.number === 4) response.isCanceled = reader.integer === 1;
    else if (reader.number === 11) response.changes.push(readChange(reader.nested()));
  }
  return response;
}
