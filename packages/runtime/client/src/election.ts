import { codes, HyperSyncError } from '@hypersync/base';
import { endable } from './abort.ts';
import { checkCallOptions, QUERY } from './arguments/options.ts';
import type { Entry } from './keys.ts';
import { ACQUIRE, Lock, type LockDeps, type LockOptions } from './lock.ts';
import type { Contenders } from './lock-queue.ts';
import { Outage } from './outage.ts';
import { isClosed } from './retry.ts';
import type { CommandOptions, RequestOptions } from './store-access.ts';
import type { Value, Writable } from './value.ts';

/** The current leader of an election. */
export interface Leader {
  /** What the leader has published, such as its address. */
  readonly value: Value;
  /** Greater than that of every earlier leader. */
  readonly fencingToken: number;
}

/** A leader election. It is a lock whose holder publishes a value. */
export class Election {
  readonly #deps: LockDeps;

  /** @internal */
  constructor(deps: LockDeps) {
    this.#deps = deps;
  }

  /** Waits until this candidate leads, like `Client.lock`. Releasing the lock resigns. */
  async campaign(value: Writable, options: LockOptions = {}): Promise<Lock> {
    checkCallOptions('campaign', options, ACQUIRE);
    return Lock.acquire(this.#deps, value, options);
  }

  /**
   * Returns the current leader, or undefined if there is no candidate. A new leader may still be waiting for its
   * predecessor to stop.
   */
  async leader(options: RequestOptions = {}): Promise<Leader | undefined> {
    return leaderOf((await this.#read(checkCallOptions('leader', options, QUERY))).entries[0]);
  }

  /**
   * Yields the current leader, and then the latest one whenever it or its value has changed. Undefined means that there
   * is none. It ends without an error when `signal` aborts or the client is closed. Without a `timeoutMs` of its own,
   * it outlasts an outage of any length.
   */
  observe(options: CommandOptions = {}): AsyncGenerator<Leader | undefined, void> {
    const common = checkCallOptions('observe', options);
    return endable((signal) => this.#observe(signal, common), common.signal);
  }

  async *#observe(signal: AbortSignal, options: CommandOptions): AsyncGenerator<Leader | undefined, void> {
    const { queue } = this.#deps;
    const { timeoutMs = Infinity } = options;
    // One outage can interrupt both a watch and the read after it, and is still reported once.
    const outage = new Outage(options);
    const onOutage = (error: HyperSyncError): void => outage.begin(error);
    const requests = { timeoutMs, signal, onOutage, onRecovery: () => outage.end() };
    try {
      for (let reported: number | undefined; ;) {
        const { entries, revision } = await this.#read(requests);
        outage.end();
        const current = entries[0]?.modRevision ?? 0;
        if (current !== reported) yield leaderOf(entries[0]);
        reported = current;
        await queue.changed(entries[0]?.key ?? queue.keys, revision, signal, requests);
      }
    } catch (error) {
      if (!signal.aborted && !isClosed(error)) throw error;
    }
  }

  /** @throws HS-2019 if the cluster has no revisions. It then has no leases either, so nobody could ever lead. */
  async #read(options: RequestOptions): Promise<Contenders> {
    const contenders = await this.#deps.queue.read(options);
    if (contenders.revision > 0) return contenders;
    const message = 'An election needs a total-order mechanism.';
    throw new HyperSyncError(codes.unsupportedOperation, message, { hint: 'hypersync status shows the mechanism.' });
  }
}

function leaderOf(entry: Entry | undefined): Leader | undefined {
  return entry && { value: entry.value, fencingToken: entry.createRevision };
}
