import { op, type Changes, type Client, type Entry as LibraryEntry } from '@hypersync/client';
import type { Entry, Page, StoreClient, Watcher } from './store-client.ts';

/** HyperSync's client library. Each watch is a stream of its own on the one connection. */
export class LibraryClient implements StoreClient {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async put(key: string, value: string): Promise<number> {
    return (await this.#client.kv.put(key, value)).revision;
  }

  putAll(pairs: readonly (readonly [string, string])[]): Promise<unknown> {
    const success = pairs.map(([key, value]) => op.put(key, value));
    return this.#client.execute({ type: 'txn', compare: [], success, failure: [] });
  }

  async *pages(prefix: string, pageSize?: number): AsyncGenerator<Page> {
    for await (const { entries, revision } of this.#client.kv.pages({ prefix }, { pageSize }))
      yield { entries: entries.map(toEntry), revision };
  }

  async watch(prefix: string, watcher: Watcher): Promise<void> {
    const batches = this.#client.kv.watch({ prefix });
    // The first batch is empty, and confirms the watch.
    await batches.next();
    forward(batches, watcher).catch(watcher.onError);
  }

  close(): void {
    this.#client.close();
  }
}

async function forward(batches: AsyncIterable<Changes>, { onChange }: Watcher): Promise<never> {
  for await (const { changes } of batches) for (const { entry } of changes) onChange(toEntry(entry));
  throw new Error('A watch has ended.');
}

function toEntry({ key, value, modRevision }: LibraryEntry): Entry {
  return { key: key.text(), value: value.text(), revision: modRevision };
}
