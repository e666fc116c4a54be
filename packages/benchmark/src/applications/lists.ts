/** @file Lists of a prefix, in pages and as a whole. */
import { createHash } from 'node:crypto';
import type { RoundTimer } from '../cluster/timing.ts';
import type { Page, StoreClient } from './store-client.ts';
import { forEachIndex, numbered, VALUE_BYTES, type Workload } from './workload.ts';

export const PAGE_SIZE = 500;
const KEYS_PER_TRANSACTION = 64;
const TRANSACTIONS_AT_ONCE = 8;

/** The keys to list. The prefix says whether they were written in their own order, or in an unrelated one. */
export interface Collection {
  readonly prefix: 'ordered/' | 'scattered/';
  readonly keys: number;
}

type Pair = readonly [key: string, value: string];

/** Returns the keys in their order. A value is derived from its key, so that every client knows it. */
function contentOf({ prefix, keys }: Collection): readonly Pair[] {
  return Array.from({ length: keys }, (_, index) => {
    const key = numbered(prefix, index);
    const hash = createHash('shake128', { outputLength: (VALUE_BYTES * 3) / 4 });
    return [key, hash.update(key).digest('base64url')];
  });
}

/** Writes the keys of a collection. */
export async function fill(client: StoreClient, collection: Collection): Promise<void> {
  const content = contentOf(collection);
  // The values are hashes, so their order is unrelated to that of the keys.
  const pairs = collection.prefix === 'ordered/' ? content : content.toSorted((a, b) => (a[1] < b[1] ? -1 : 1));
  await forEachIndex(Math.ceil(pairs.length / KEYS_PER_TRANSACTION), TRANSACTIONS_AT_ONCE, (index) =>
    client.putAll(pairs.slice(index * KEYS_PER_TRANSACTION, (index + 1) * KEYS_PER_TRANSACTION)),
  );
}

/** Checks the pages of one list against the collection. */
class ListCheck {
  readonly #content: readonly Pair[];
  #count = 0;
  #revision: number | undefined;

  constructor(content: readonly Pair[]) {
    this.#content = content;
  }

  add(page: Page): void {
    this.#revision ??= page.revision;
    for (const { key, value, revision } of page.entries) {
      const expected = this.#content[this.#count++];
      if (key !== expected?.[0]) throw new Error(`A list had ${key} instead of ${expected?.[0] ?? 'its end'}.`);
      if (value !== expected[1]) throw new Error(`A list had a wrong value for ${key}.`);
      if (revision > this.#revision) throw new Error(`A list had a write to ${key} from after its first page.`);
    }
  }

  end(): void {
    if (this.#count < this.#content.length)
      throw new Error(`A list had ${this.#count} of ${this.#content.length} keys.`);
  }
}

/** Creates a workload in which each operation lists the whole collection. */
export function wholeLists(client: StoreClient, collection: Collection): Workload {
  const content = contentOf(collection);
  const list = async (): Promise<void> => {
    const check = new ListCheck(content);
    for await (const page of client.pages(collection.prefix)) check.add(page);
    check.end();
  };
  return { run: (timer) => timer.repeat(list).then(() => 0) };
}

/**
 * Creates a workload in which each operation reads one page. A round ends only after a complete list, because a page's
 * cost may depend on its position. The last key is rewritten after each first page, so that the server must read the
 * other pages at a past revision.
 */
export function pagedLists(client: StoreClient, collection: Collection): Workload {
  const content = contentOf(collection);
  const list = async (timer: RoundTimer): Promise<void> => {
    const check = new ListCheck(content);
    let isFirst = true;
    let began = performance.now();
    for await (const page of client.pages(collection.prefix, PAGE_SIZE)) {
      timer.record(began);
      if (page.entries.length > PAGE_SIZE) throw new Error(`A page had ${page.entries.length} keys.`);
      check.add(page);
      if (isFirst) await client.put(...content.at(-1)!);
      isFirst = false;
      began = performance.now();
    }
    check.end();
  };
  return {
    async run(timer) {
      let lists = 0;
      for (; timer.isRunning; lists++) await list(timer);
      return lists;
    },
  };
}
