import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { isHyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { prefixRange, type Comparison, type KeyEntry, type KeyRange } from '@hypersync/network';
import type {
  RecordedChange,
  RecordedHold,
  RecordedTransaction,
  StoreHistory,
} from '../../packages/sdk/testkit/src/lincheck/store-history.ts';

const TIMEOUT = { timeoutMs: 20_000 };
const KEYS = ['p', 'q', 'r'];
const LEASE_SECONDS = 1;
const LOCK_SECONDS = 3;
/** How long the watches may take to catch up at the end, and the leases to expire. */
const SETTLE_MS = 60_000;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array): string => new TextDecoder().decode(value);

/** Clients that run transactions, keep leases, take a lock and watch all of it, and record the history. */
export class StoreLoad {
  readonly history = {
    transactions: [] as RecordedTransaction[],
    watches: [] as { changes: RecordedChange[]; through: number }[],
    leases: [] as { key: string; validUntil: number }[],
    holds: [] as RecordedHold[],
  } satisfies StoreHistory;
  readonly #client: Client;
  readonly #prefix: string;
  readonly #range: KeyRange;
  readonly #beatMs: number;
  readonly #stopped = new AbortController();
  readonly #working: Promise<unknown>;
  readonly #watching: Promise<unknown>;
  #isWatching = true;
  #next = 0;

  /**
   * @param name Keeps this load's keys separate from those of other loads.
   * @param revision A revision that the cluster has reached.
   */
  constructor(clients: readonly Client[], beatMs: number, name: string, revision: number) {
    this.#client = clients[0]!;
    this.#prefix = `store-${name}/`;
    this.#range = prefixRange(bytes(this.#prefix));
    this.#beatMs = beatMs;
    const tasks = [this.#update, this.#keepLease, this.#takeLock];
    this.#working = Promise.all(clients.flatMap((client) => tasks.map((task) => this.#repeat(() => task(client)))));
    this.#watching = Promise.all(clients.map((client) => this.#watch(client, revision)));
    // `stop` and `settle` report the failures.
    for (const work of [this.#working, this.#watching]) work.catch(() => {});
  }

  /** Stops the writes, and waits until the leases have expired and every watch has reported that. */
  async settle(): Promise<void> {
    this.#stopped.abort();
    await this.#working;
    const deadline = performance.now() + SETTLE_MS;
    const until = async (isDone: () => boolean | Promise<boolean>, failure: string): Promise<void> => {
      while (!(await isDone())) {
        if (performance.now() > deadline) throw new Error(failure);
        await Promise.race([pause(100), this.#watching]);
      }
    };
    await until(async () => (await this.#read(this.#client)).every(({ lease }) => lease === 0), 'a lease does not end');
    const { revision } = await this.#client.execute({ type: 'range', key: this.#range.key }, TIMEOUT);
    await until(() => this.history.watches.every(({ through }) => through >= revision), 'a watch does not catch up');
    await this.stop();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#isWatching = false;
    await Promise.all([this.#working, this.#watching]);
  }

  async #repeat(task: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await task().catch((thrown: unknown) => {
        if (!isHyperSyncError(thrown) && thrown !== signal.reason) throw thrown;
      });
      await pause(this.#beatMs);
    }
  }

  /** Writes two keys if neither has changed since it read them. */
  readonly #update = async (client: Client): Promise<void> => {
    const entries = await this.#read(client);
    const keys = KEYS.toSpliced(this.#next % KEYS.length, 1).map((key) => this.#prefix + key);
    const revisionOf = (key: string): number => entries.find((entry) => text(entry.key) === key)?.modRevision ?? 0;
    await this.#write(client, keys, { compare: Object.fromEntries(keys.map((key) => [key, revisionOf(key)])) });
  };

  /** Keeps a key alive for longer than its TTL, and then revokes its lease or lets it expire. */
  readonly #keepLease = async (client: Client): Promise<void> => {
    const [lease, number] = [randomInt(1, 2 ** 48), ++this.#next];
    const record = { key: `${this.#prefix}leased-${number}`, validUntil: performance.now() + 1000 * LEASE_SECONDS };
    await client.execute({ type: 'grant', lease, ttlSeconds: LEASE_SECONDS }, TIMEOUT);
    this.history.leases.push(record);
    await this.#write(client, [record.key], { lease });
    for (let i = 0; i < 6 && !this.#stopped.signal.aborted; i++) {
      await pause(250 * LEASE_SECONDS);
      const sentAt = performance.now();
      await client.execute({ type: 'keep-alive', lease }, TIMEOUT);
      record.validUntil = sentAt + 1000 * LEASE_SECONDS;
    }
    if (number % 2 === 0) return;
    record.validUntil = Math.min(record.validUntil, performance.now());
    await client.execute({ type: 'revoke', lease }, TIMEOUT);
  };

  /** Writes a key under the lock. */
  readonly #takeLock = async (client: Client): Promise<void> => {
    const lock = await client.lock(`lock-${this.#prefix}`, { ttlSeconds: LOCK_SECONDS, signal: this.#stopped.signal });
    const hold = { token: lock.fencingToken, from: performance.now(), to: performance.now() };
    if (!lock.signal.aborted) this.history.holds.push(hold);
    try {
      await this.#write(client, [`${this.#prefix}guarded`], { guard: lock.isHeld, token: hold.token });
      await pause(this.#beatMs);
      const now = performance.now();
      if (!lock.signal.aborted) hold.to = now;
    } finally {
      await lock.release(TIMEOUT);
    }
  };

  async #read(client: Client): Promise<readonly KeyEntry[]> {
    const call = performance.now();
    const { entries, revision } = await client.execute({ type: 'range', ...this.#range }, TIMEOUT);
    const read = Object.fromEntries(entries.map(({ key, value }) => [text(key), text(value)]));
    const outcome = { return: performance.now(), revision, succeeded: true, read };
    this.history.transactions.push({ call, compare: {}, writes: [], outcome });
    return entries;
  }

  async #write(
    client: Client,
    keys: readonly string[],
    options: { compare?: Record<string, number>; lease?: number; guard?: Comparison; token?: number },
  ): Promise<void> {
    const { compare = {}, lease, guard, token } = options;
    const writes = keys.map((key) => ({ key, value: `${++this.#next}` }));
    const record: RecordedTransaction = { call: performance.now(), compare, writes, ...(token && { token }) };
    const index = this.history.transactions.push(record) - 1;
    const comparisons = Object.entries(compare).map(
      ([key, operand]) => ({ key: bytes(key), target: 'modRevision', operator: '=', operand }) as const,
    );
    const success = writes.map(
      ({ key, value }) => ({ type: 'put', key: bytes(key), value: bytes(value), lease }) as const,
    );
    const request = {
      type: 'txn',
      compare: [...comparisons, ...(guard ? [guard] : [])],
      success,
      failure: [],
    } as const;
    const { revision, succeeded } = await client.execute(request, TIMEOUT);
    this.history.transactions[index] = { ...record, outcome: { return: performance.now(), revision, succeeded } };
  }

  /** One watch for the whole load. The client library must resume it after every fault. */
  async #watch(client: Client, after: number): Promise<void> {
    const record = { changes: [] as RecordedChange[], through: after };
    this.history.watches.push(record);
    for await (const { changes, revision } of client.watchKeys({
      ...this.#range,
      revision: after + 1,
      progressMs: 250,
    })) {
      for (const { type, entry } of changes) {
        const value = type === 'put' ? text(entry.value) : null;
        record.changes.push({ key: text(entry.key), value, revision: entry.modRevision, at: performance.now() });
      }
      record.through = revision;
      if (!this.#isWatching) return;
    }
  }
}
