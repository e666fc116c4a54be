import { setImmediate as endOfTurn, setTimeout as sleep } from 'node:timers/promises';
import { toUtf8 } from '@hypersync/base';
import type { ChangeFeed } from '@hypersync/compliance/personal-data';
import type { Node } from '@hypersync/host';
import { prefixRange } from '@hypersync/kv-model';

/** The most changed keys to collect between two calls of `take`. Beyond that, listing all records is cheaper. */
const MAX_PENDING = 100_000;
const POLL_MS = 5;

type Watch = ReturnType<Node['store']['watch']>;

/** Follows a prefix with a watch, which starts again after a restore or a migration has ended it. */
export class WatchFeed implements ChangeFeed {
  readonly #node: Node;
  readonly #prefix: string;
  #watch: Watch | null = null;
  #keys: string[] = [];
  /** Whether `#keys` has every change since the last `take`. */
  #isGapless = false;
  #isClosed = false;

  constructor(node: Node, prefix: string) {
    this.#node = node;
    this.#prefix = prefix;
  }

  async catchUp(): Promise<void> {
    await this.#node.store.execute({ type: 'range', key: toUtf8(this.#prefix) });
    await endOfTurn();
    while (this.#isGapless && this.#watch?.isSynced === false) await sleep(POLL_MS);
  }

  take(): readonly string[] | null {
    const keys = this.#isGapless ? this.#keys : null;
    this.#keys = [];
    const revision = this.#node.store.status?.revision;
    if (this.#watch === null && revision !== undefined && !this.#isClosed) {
      // The caller now lists all records, so it needs only the later changes.
      this.#watch = this.#node.store.watch({ ...prefixRange(toUtf8(this.#prefix)), revision: revision + 1 });
      void this.#collect(this.#watch);
    }
    this.#isGapless = this.#watch !== null;
    return keys;
  }

  close(): void {
    this.#isClosed = true;
    void this.#watch?.return?.();
  }

  async #collect(watch: Watch): Promise<void> {
    try {
      for await (const { changes } of watch) {
        for (const { entry } of changes) this.#keys.push(Buffer.from(entry.key).toString());
        if (this.#keys.length > MAX_PENDING) break;
      }
    } catch {
      // However the watch ends, the next `take` reports the gap. The listing that follows shows any lasting error.
    }
    this.#watch = null;
    this.#isGapless = false;
  }
}
