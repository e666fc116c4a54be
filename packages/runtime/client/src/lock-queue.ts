import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { kindOf } from '@hypersync/base/options';
import { isContender } from '@hypersync/kv-model';
import { abortable, pause } from './abort.ts';
import { invalidArgument } from './arguments/complaints.ts';
import type { KeyValueStore, Listing, ListOptions } from './key-value-store.ts';
import { keyBytes, type Entry, type Keys } from './keys.ts';
import { isTransient } from './retry.ts';
import type { CommandOptions } from './store-access.ts';

const onWatchFailed = bestEffortErrorHandler('Watching the queue of a lock');

/** How long a watch is trusted. A Byzantine node could withhold an event, so the keys are then read again. */
const RECHECK_MS = 10_000;
/** The pause after a failed read or watch. */
const PAUSE_MS = 200;

/** The contenders for a lock, with the holder first. */
export interface Contenders {
  readonly entries: readonly Entry[];
  readonly revision: number;
}

/**
 * The keys of one lock or election. Each contender has the key `<name>/<lease ID in hex>`, attached to that lease, and
 * they take turns in the order in which the keys were created.
 */
export class LockQueue {
  readonly name: string;
  readonly #kv: KeyValueStore;
  readonly #prefix: Uint8Array;

  /** @throws HS-2400 if the name is empty, HS-2406 if it is not text. */
  constructor(kv: KeyValueStore, name: string | number | bigint) {
    // JavaScript programs also name a lock by a numeric ID.
    if (!['string', 'number', 'bigint'].includes(typeof name))
      throw invalidArgument(`The name of a lock or election cannot be ${kindOf(name)}.`, 'Pass the name as text.');
    if (name === '') throw new HyperSyncError(codes.invalidStoreRequest, 'The name of a lock cannot be empty.');
    this.name = String(name);
    this.#kv = kv;
    this.#prefix = keyBytes(`${name}/`);
  }

  /** The range that contains the keys of all contenders. */
  get keys(): Keys {
    return { prefix: this.#prefix };
  }

  keyFor(lease: number): string {
    return `${this.name}/${lease.toString(16)}`;
  }

  /** Reads the queue. Other keys under the prefix, such as those of a lock with a longer name, are left out. */
  async read(options: ListOptions = {}): Promise<Contenders> {
    const { entries, revision } = await this.#list(options);
    const contenders = entries.filter(({ key, lease }) => isContender(key.bytes.subarray(this.#prefix.length), lease));
    // The sort is stable, so keys that were created in the same revision stay in the order of the keys.
    return { entries: contenders.sort((a, b) => a.createRevision - b.createRevision), revision };
  }

  /** Reads the keys of the queue, and retries until it succeeds, fails for good or `signal` aborts. */
  readKeys(signal: AbortSignal): Promise<Contenders> {
    return persist(() => this.read({ keysOnly: true, signal }), signal);
  }

  /**
   * Resolves when `keys` may have changed after `revision`, or `signal` aborts. It is only a cue to read them again, so
   * a watch that fails, as after a compaction or a restore, ends the wait too.
   */
  async changed(
    keys: Keys,
    revision: number,
    signal: AbortSignal | undefined,
    options: CommandOptions = {},
  ): Promise<void> {
    const watch = this.#kv.watch(keys, { ...options, signal, revision: revision + 1 });
    const timer = setTimeout(() => void watch.return?.(), RECHECK_MS);
    try {
      for await (const { changes } of watch) if (changes.length > 0) return;
    } catch (thrown) {
      if (signal?.aborted !== true) onWatchFailed(thrown);
      await pause(PAUSE_MS, signal);
    } finally {
      clearTimeout(timer);
    }
  }

  /** A listing of several pages can be overtaken by a compaction, and then starts again. */
  async #list(options: Omit<ListOptions, 'revision'>): Promise<Listing> {
    for (;;) {
      try {
        return await this.#kv.list(this.keys, options);
      } catch (error) {
        if (errorFrom(error).code !== codes.revisionCompacted) throw error;
      }
    }
  }
}

/** Repeats an idempotent call until it succeeds, fails for good or `signal` aborts. */
export async function persist<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await abortable(call(), signal);
    } catch (error) {
      if (signal.aborted || !mayPass(error)) throw error;
      await pause(PAUSE_MS, signal);
    }
  }
}

/** Whether another attempt may succeed. */
function mayPass(error: unknown): boolean {
  return isTransient(error) || errorFrom(error).code === codes.writeOutcomeUnknown;
}
