import { compare, errorCodes, isHyperSyncError, mayHaveTakenEffect, op } from '@hypersync/client';
import type { Client, CommandOptions, Keys, Lease, Transaction, Value, Writable } from '@hypersync/client';

/** A job that a worker has claimed. */
export interface Job {
  readonly id: string;
  readonly payload: Value;
  /** Aborts if the worker may have lost the job to another worker. */
  readonly signal: AbortSignal;
}

export interface QueueOptions extends Pick<CommandOptions, 'onOutage' | 'onRecovery'> {
  /** How long the job of a dead worker stays claimed, in seconds. @default 30 */
  readonly ttlSeconds?: number;
}

/**
 * A durable queue. A job runs at least once, and exactly one run records its result. Every method waits for as long as
 * the cluster is unavailable, unless its signal aborts.
 */
export class JobQueue {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #ttlSeconds: number;
  readonly #waitOptions: CommandOptions;

  constructor(client: Client, name: string, { ttlSeconds = 30, ...listeners }: QueueOptions = {}) {
    this.#client = client;
    this.#prefix = `${name}/`;
    this.#ttlSeconds = ttlSeconds;
    this.#waitOptions = { ...listeners, timeoutMs: Infinity };
  }

  /** Adds a job, unless one with this ID is waiting, running or done. */
  async add(id: string, payload: Writable, signal?: AbortSignal): Promise<void> {
    const [job, result] = [this.#key('jobs', id), this.#key('results', id)];
    const ifNew = this.#client.kv.txn().if(compare.version(job, '=', 0), compare.version(result, '=', 0));
    await this.#commit(ifNew.success(op.put(job, payload)), signal);
  }

  /** Waits for the result of a job. */
  async result(id: string, signal?: AbortSignal): Promise<Value> {
    const key = this.#key('results', id);
    for (;;) {
      const { entries, revision } = await this.#client.kv.list(key, { ...this.#waitOptions, signal });
      if (entries[0] !== undefined) return entries[0].value;
      await this.#awaitChange(key, revision, signal);
    }
  }

  /**
   * Runs jobs one at a time, in the order of their IDs, until `signal` aborts. If `run` throws, the worker ends with
   * that error, and the job returns to the queue.
   */
  async work(run: (job: Job) => Promise<Writable>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await using lease = await this.#client.leases.grant(this.#ttlSeconds, { ...this.#waitOptions, signal });
        await this.#workUnder(lease, run, signal);
      } catch (error) {
        // If only the lease or its grant was lost, the worker starts again with a new one.
        const isLost = isHyperSyncError(error) && error.code === errorCodes.leaseNotFound;
        if (!signal.aborted && !isLost && !mayHaveTakenEffect(error)) throw error;
      }
    }
  }

  async #workUnder(lease: Lease, run: (job: Job) => Promise<Writable>, stop: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([stop, lease.signal]);
    try {
      for (;;) {
        const job = await this.#claimNext(lease, signal);
        const result = await run(job);
        // The claim is checked in the same step, because this worker may have been paused for longer than the TTL.
        const claim = this.#key('claims', job.id);
        const ifClaimed = this.#client.kv.txn().if(compare.lease(claim, '=', lease));
        const finish = [op.delete(this.#key('jobs', job.id)), op.delete(claim)];
        await this.#commit(ifClaimed.success(...finish, op.put(this.#key('results', job.id), result)), signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Waits for a job that no other worker has claimed, and claims it with a key that ends with the lease. */
  async #claimNext(lease: Lease, signal: AbortSignal): Promise<Job> {
    const { kv } = this.#client;
    const options = { ...this.#waitOptions, signal };
    const [jobs, claims] = [this.#key('jobs', ''), this.#key('claims', '')];
    for (;;) {
      const { entries: taken, revision } = await kv.list({ prefix: claims }, options);
      const owners = new Map(taken.map((claim) => [claim.key.text().slice(claims.length), claim.lease]));
      const { entries } = await kv.list({ prefix: jobs }, { ...options, limit: owners.size + 1 });
      const waiting = entries.map(({ key, value }) => ({ id: key.text().slice(jobs.length), payload: value, signal }));
      // The listing shows whether this worker has a claim, because an outage may have lost the reply to the claim.
      const own = waiting.find(({ id }) => owners.get(id) === lease.id);
      if (own !== undefined) return own;
      const id = waiting.find((job) => !owners.has(job.id))?.id;
      if (id === undefined) await this.#awaitChange({ prefix: this.#prefix }, revision, signal);
      else {
        const ifFree = kv.txn().if(compare.version(jobs + id, '>', 0), compare.version(claims + id, '=', 0));
        await this.#commit(ifFree.success(op.put(claims + id, '', { lease })), signal);
      }
    }
  }

  /** Commits a transaction whose conditions make it safe to repeat, until its outcome is known. */
  async #commit(transaction: Transaction, signal: AbortSignal | undefined): Promise<void> {
    for (;;) {
      signal?.throwIfAborted();
      try {
        await transaction.commit({ ...this.#waitOptions, signal });
        return;
      } catch (error) {
        if (!mayHaveTakenEffect(error)) throw error;
      }
    }
  }

  /** Resolves when the keys may have changed after a revision. */
  async #awaitChange(keys: Keys, revision: number, signal: AbortSignal | undefined): Promise<void> {
    try {
      for await (const { changes } of this.#client.kv.watch(keys, {
        ...this.#waitOptions,
        signal,
        revision: revision + 1,
      }))
        if (changes.length > 0) return;
    } catch (error) {
      if (!isHyperSyncError(error)) throw error;
      if (error.code !== errorCodes.revisionCompacted && error.code !== errorCodes.futureRevision) throw error;
    }
  }

  #key(kind: 'jobs' | 'claims' | 'results', id: string): string {
    return `${this.#prefix}${kind}/${id}`;
  }
}
