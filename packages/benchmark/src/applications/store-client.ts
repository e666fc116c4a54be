/** @file What the workloads need from a client. Keys and values are ASCII, which every API carries as it is. */

/** A key with its value. */
export interface Entry {
  readonly key: string;
  readonly value: string;
  /** The revision of the key's last change. */
  readonly revision: number;
}

/** One page of a list. */
export interface Page {
  readonly entries: readonly Entry[];
  /** The revision of the first page, at which all pages are read. */
  readonly revision: number;
}

/** A watch event. The event of a delete has an empty value. */
export interface Change extends Entry {
  readonly isDelete?: boolean;
  /** The entry that was replaced, if the watch asked for it. */
  readonly previous?: Entry | undefined;
}

/** The callbacks of a watch. */
export interface Watcher {
  readonly onChange: (change: Change) => void;
  /** Reports that the watch has ended. It may also be called when the client is closed. */
  readonly onError: (error: unknown) => void;
}

/** One connection to HyperSync's or etcd's key-value store. Every prefix must end with a slash. */
export interface StoreClient {
  /** Returns the revision of the write. */
  put(key: string, value: string): Promise<number>;
  /** Writes pairs of a key and a value in one transaction. */
  putAll(pairs: readonly (readonly [string, string])[]): Promise<unknown>;
  /** Makes a linearizable list. Without a size, pages are as large as the API allows. */
  pages(prefix: string, size?: number): AsyncIterable<Page>;
  /** Resolves once the server has confirmed the watch. */
  watch(prefix: string, watcher: Watcher): Promise<void>;
  close(): void;
}

/** Returns the store's revision, by a linearizable read. */
export async function currentRevision(client: StoreClient): Promise<number> {
  for await (const { revision } of client.pages('nothing/')) return revision;
  throw new Error('A list had no page.');
}
