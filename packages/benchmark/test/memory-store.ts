import { setImmediate } from 'node:timers/promises';
import type { EtcdCalls, GuardedWrite, Outcome } from '../src/applications/etcd-client.ts';
import type { Change, Entry, Page, Watcher } from '../src/applications/store-client.ts';

export type Fault =
  | 'unpinned-pages'
  | 'skips-key'
  | 'truncates-list'
  | 'corrupts-value'
  | 'duplicates-event'
  | 'misnumbers-event'
  | 'omits-previous'
  | 'ignores-guard'
  | 'expires-lease';

/** A store in memory that can have one planted fault. It stands in for all clients of a workload. */
export class MemoryStore implements EtcdCalls {
  revision = 1;
  readonly #fault: Fault | undefined;
  readonly #entries = new Map<string, Entry>();
  readonly #watches: { readonly prefix: string; readonly watcher: Watcher }[] = [];
  readonly #leases = new Map<number, number>();
  #events = 0;

  constructor(fault?: Fault) {
    this.#fault = fault;
  }

  async put(key: string, value: string): Promise<number> {
    await setImmediate();
    return this.#write(key, value);
  }

  async putAll(pairs: readonly (readonly [string, string])[]): Promise<void> {
    for (const [key, value] of pairs) this.#write(key, value);
  }

  async get(key: string): Promise<Entry | undefined> {
    return this.#entries.get(key);
  }

  async *pages(prefix: string, size = Infinity): AsyncGenerator<Page> {
    const { revision } = this;
    let all = this.#list(prefix);
    for (let at = 0; at === 0 || at < all.length; at += size) {
      if (this.#fault === 'unpinned-pages') all = this.#list(prefix);
      yield { entries: all.slice(at, at + size), revision };
    }
  }

  async writeIf({ key, guard, expected, value }: GuardedWrite): Promise<Outcome> {
    await setImmediate();
    const current = this.#entries.get(key);
    const holds = guard === 'version' || expected === (current?.revision ?? 0) || this.#fault === 'ignores-guard';
    if (!holds) return { succeeded: false, revision: this.revision, current };
    return { succeeded: true, revision: this.#write(key, value), current: undefined };
  }

  async watch(prefix: string, watcher: Watcher): Promise<void> {
    this.#watches.push({ prefix, watcher });
  }

  async grant(lease: number, ttlSeconds: number): Promise<void> {
    this.#leases.set(lease, ttlSeconds);
  }

  async revoke(lease: number): Promise<void> {
    this.#leases.delete(lease);
  }

  async renew(lease: number): Promise<number> {
    return this.#fault === 'expires-lease' ? 0 : (this.#leases.get(lease) ?? 0);
  }

  async compact(): Promise<void> {}

  close(): void {}

  #list(prefix: string): readonly Entry[] {
    const entries = [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix));
    entries.sort((a, b) => (a.key < b.key ? -1 : 1));
    if (this.#fault === 'skips-key') return entries.toSpliced(1, 1);
    if (this.#fault === 'truncates-list') return entries.slice(0, -1);
    return this.#fault === 'corrupts-value' ? entries.map((entry) => ({ ...entry, value: '?' })) : entries;
  }

  #write(key: string, value: string | null): number {
    const previous = this.#fault === 'omits-previous' ? undefined : this.#entries.get(key);
    const entry = { key, value: value ?? '', revision: ++this.revision };
    if (value === null) this.#entries.delete(key);
    else this.#entries.set(key, entry);
    for (const { prefix, watcher } of this.#watches)
      if (key.startsWith(prefix)) this.#notify(watcher, { ...entry, isDelete: value === null, previous });
    return entry.revision;
  }

  /** The faults affect only the first event. */
  #notify({ onChange }: Watcher, change: Change): void {
    const isFirst = this.#events++ === 0;
    if (isFirst && this.#fault === 'duplicates-event') onChange(change);
    onChange(isFirst && this.#fault === 'misnumbers-event' ? { ...change, revision: change.revision + 1 } : change);
  }
}
