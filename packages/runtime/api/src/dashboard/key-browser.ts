import type { Entry, Permissions, Value } from '../rest.ts';
import type { Place } from './key-links.ts';
import { SHOWN_LEASES, type KeyReads, type Lease, type Listing, type Lock } from './key-reads.ts';
import { problemText } from './node-api.ts';

const EVERY_MS = 1000;
/** After a slow refresh, the next one waits this many times as long, so that a large range does not occupy the node. */
const PAUSE_FACTOR = 4;
const LONGEST_PAUSE_MS = 10_000;

/** A key that the user has opened. */
export interface OpenKey {
  readonly key: Value;
  /** Null if the key has no value. */
  readonly entry: Entry | null;
}

/** What changes only with the store's revision. */
interface Contents {
  /** Prefixes that the user may read. The empty one means all keys. */
  readonly readable: readonly string[];
  /** Null, like the listing, if the URL has none and none was found that the user may read. */
  readonly prefix: string | null;
  /** The last key of each page before the one that is shown. */
  readonly pageEnds: readonly Value[];
  readonly listing: Listing | null;
  readonly open: OpenKey | null;
  /** The keys of the leases that are shown, as far as the user may read them. */
  readonly leaseKeys: ReadonlyMap<number, readonly Value[] | null>;
  readonly locks: readonly Lock[];
}

export interface BrowserState extends Contents {
  /** Null if the cluster has no leases, or the user may not list them. */
  readonly leases: readonly Lease[] | null;
  /** What the user may do with some key, and with the open one. */
  readonly mayDo: Permissions;
  readonly mayDoWithKey: Permissions;
}

/**
 * Keeps what the key page shows current. It polls, because that needs no right to watch, works under every mechanism,
 * and also sees the renewal of a lease. It reads the keys again only if the revision has changed or is unknown.
 */
export class KeyBrowser {
  readonly #reads: KeyReads;
  readonly #changed: () => void;
  /** Null while another page is shown. */
  #place: Place | null = null;
  #pageEnds: readonly Value[] = [];
  #state: BrowserState | null = null;
  #error: string | null = null;
  /** The number of the latest refresh. The results of earlier ones are dropped. */
  #latest = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(reads: KeyReads, changed: () => void) {
    this.#reads = reads;
    this.#changed = changed;
  }

  /** Null until the keys have been read, and while they cannot be, because stale keys must not look current. */
  get state(): BrowserState | null {
    return this.#state;
  }

  get error(): string | null {
    return this.#error;
  }

  /** Follows a place from now on. Null stops the polling. */
  show(place: Place | null): Promise<void> {
    if (place?.prefix !== this.#place?.prefix) this.#pageEnds = [];
    if (place === null) this.#state = this.#error = null;
    // Until the new key has been read, the page must not offer to change the one that was open before.
    if (this.#state?.open != null && JSON.stringify(place?.key) !== JSON.stringify(this.#state.open.key)) {
      this.#state = { ...this.#state, open: null };
      this.#changed();
    }
    this.#place = place;
    return this.refresh();
  }

  /** Shows the page that follows the last of these keys. */
  turnTo(pageEnds: readonly Value[]): void {
    this.#pageEnds = pageEnds;
    void this.refresh();
  }

  /** Reads everything now. */
  refresh(): Promise<void> {
    return this.#poll(null);
  }

  /** @param knownRevision The revision of the contents that are shown; null to read them in any case. */
  async #poll(knownRevision: number | null): Promise<void> {
    const number = ++this.#latest;
    clearTimeout(this.#timer);
    if (this.#place === null) return;
    const started = performance.now();
    const { state, revision, error } = await this.#read(this.#place, knownRevision).then(
      (read) => ({ ...read, error: null }),
      (thrown: unknown) => ({ state: null, revision: null, error: problemText(thrown) }),
    );
    if (number !== this.#latest) return;
    [this.#state, this.#error] = [state, error];
    const next = (): void => {
      if (document.hidden) this.#timer = setTimeout(next, EVERY_MS);
      else void this.#poll(revision);
    };
    const pauseMs = Math.min(LONGEST_PAUSE_MS, PAUSE_FACTOR * (performance.now() - started));
    this.#timer = setTimeout(next, Math.max(EVERY_MS, pauseMs));
    this.#changed();
  }

  async #read(place: Place, knownRevision: number | null): Promise<{ state: BrowserState; revision: number | null }> {
    const [leasing, mayDo, mayDoWithKey] = await Promise.all([
      this.#reads.leases(),
      this.#reads.permissions(null),
      place.key === null ? { write: false, delete: false } : this.#reads.permissions(place.key),
    ]);
    const { leases = null, revision = null } = leasing ?? {};
    const unchanged = revision !== null && revision === knownRevision ? this.#state : null;
    const contents = unchanged ?? (await this.#readContents(place, leases ?? []));
    return { state: { ...contents, leases, mayDo, mayDoWithKey }, revision };
  }

  async #readContents({ prefix: wanted, key }: Place, leases: readonly Lease[]): Promise<Contents> {
    const [reads, pageEnds] = [this.#reads, this.#pageEnds];
    const readable = await reads.readablePrefixes();
    const prefix = wanted ?? readable[0] ?? null;
    const [listing, entry, attached] = await Promise.all([
      prefix === null ? null : reads.listing(prefix, pageEnds.at(-1)),
      key === null ? null : reads.entry(key),
      Promise.all(leases.slice(0, SHOWN_LEASES).map(async (one) => [one.lease, await reads.keysOf(one)] as const)),
    ]);
    const leased = attached.flatMap(([lease, keys]) => keys?.map((one) => ({ key: one, lease })) ?? []);
    const locks = await reads.locks([...(entry === null ? [] : [entry]), ...(listing?.entries ?? []), ...leased]);
    const open = key === null ? null : { key, entry };
    return { readable, prefix, pageEnds, listing, open, leaseKeys: new Map(attached), locks };
  }
}
