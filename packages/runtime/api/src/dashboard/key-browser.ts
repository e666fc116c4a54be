import type { Entry, Lease, Page, Value } from './api-types.ts';
import { isProblem, type Feed } from './feed.ts';
import { base64UrlOf } from './stored-bytes.ts';

const PAGE_KEYS = 50;
/** Longer than the node's own timeout, so that the page can show the node's error. */
const TIMEOUT_MS = 15_000;

/** A key that the user has opened. */
export interface OpenKey {
  readonly key: Value;
  /** Undefined if the key has been deleted since it was listed. */
  readonly entry: Entry | undefined;
  readonly lease: Lease | null;
}

export interface BrowserState {
  readonly prefix: string;
  /** Prefixes that the user may read. The empty one means all keys. */
  readonly readable: readonly string[];
  /** The cursor of each page after the first, up to the one that is shown. */
  readonly cursors: readonly string[];
  readonly page: Page | null;
  /** The number of keys with the prefix. */
  readonly total: number;
  readonly open: OpenKey | null;
  readonly error: string | null;
}

/** The state of the key browser. It reads only when the user asks, because a range can be large. */
export class KeyBrowser {
  readonly #feed: Feed;
  readonly #changed: () => void;
  #state: BrowserState = { prefix: '', readable: [], cursors: [], page: null, total: 0, open: null, error: null };
  #isStale = true;
  /** Whether the prefix is one that has been listed for this user. */
  #hasPrefix = false;
  /** The number of the latest request. Responses to earlier ones are dropped. */
  #latest = 0;

  constructor(feed: Feed, changed: () => void) {
    this.#feed = feed;
    this.#changed = changed;
  }

  /** Returns what to show, and starts to load the first page if that is due. */
  view(): BrowserState {
    if (this.#isStale && this.#hasPrefix) this.filter(this.#state.prefix);
    else if (this.#isStale) this.#openReadable();
    return this.#state;
  }

  /** Makes the next `view` read the keys again. */
  invalidate(): void {
    this.#isStale = true;
  }

  /** Makes the next `view` start at a prefix that a user who has just signed in may read. */
  reset(): void {
    this.#hasPrefix = false;
    this.invalidate();
  }

  filter(prefix: string): void {
    this.#isStale = false;
    void this.#load(() => this.#firstPage(prefix));
  }

  /** Shows the page of the last cursor. */
  turnTo(cursors: readonly string[]): void {
    const { prefix } = this.#state;
    const cursor = cursors.at(-1);
    if (cursor === undefined) this.filter(prefix);
    else void this.#load(async () => ({ cursors, page: await this.#list({ prefix, cursor }), open: null }));
  }

  /** Reads the current value of a key. */
  open(key: Value): Promise<void> {
    return this.#load(async () => {
      const [entry] = (await this.#values({ key: base64UrlOf(key), keyEncoding: 'base64url' })).entries;
      // The lease may have ended in between.
      const lease = entry?.lease ? await this.#feed.get<Lease>(`/v1/leases/${entry.lease}`).catch(() => null) : null;
      return { open: { key, entry, lease } };
    });
  }

  #openReadable(): void {
    this.#isStale = false;
    void this.#load(async () => {
      const { prefixes: readable } = await this.#feed.get<{ prefixes: readonly string[] }>('/v1/prefixes', TIMEOUT_MS);
      if (readable[0] !== undefined) return { readable, ...(await this.#firstPage(readable[0])) };
      return { readable, page: null, open: null, error: 'No keys were found that you may list. Enter a prefix.' };
    });
  }

  async #firstPage(prefix: string): Promise<Partial<BrowserState>> {
    const page = await this.#list({ prefix, count: 'true' });
    this.#hasPrefix = true;
    return { prefix, cursors: [], page, total: page.count ?? 0, open: null };
  }

  #list(query: Readonly<Record<string, string>>): Promise<Page> {
    return this.#values({ ...query, keysOnly: 'true', limit: String(PAGE_KEYS) });
  }

  #values(query: Readonly<Record<string, string>>): Promise<Page> {
    return this.#feed.get<Page>(`/v1/values?${new URLSearchParams(query)}`, TIMEOUT_MS);
  }

  async #load(read: () => Promise<Partial<BrowserState>>): Promise<void> {
    const number = ++this.#latest;
    const changes = await read().catch((thrown: unknown) => ({
      error: isProblem(thrown) ? `${thrown.code}: ${thrown.detail}` : 'The node did not respond.',
    }));
    if (number !== this.#latest) return;
    this.#state = { ...this.#state, error: null, ...changes };
    this.#changed();
  }
}

/** Returns the number of keys on the pages before the one that is shown. */
export const keysBefore = ({ cursors }: BrowserState): number => cursors.length * PAGE_KEYS;
