/** @file The requests with which the key page reads keys, leases and locks. */
import type { Entry, Leases, Page, Permissions, Requests, Value } from '../rest.ts';
import { isProblem, type NodeApi } from './node-api.ts';
import { base64Of, base64UrlOf, bytesOf } from './stored-bytes.ts';

const PAGE_KEYS = 50;
/** The page reads the keys of this many leases, and the queues of this many locks, with one request each. */
export const SHOWN_LEASES = 20;

/** A lease, as the list of all leases describes it. */
export type Lease = Leases['leases'][number];

type ListQuery = NonNullable<Requests['listValues']['query']>;

/** One page of the keys with a prefix. */
export interface Listing {
  readonly entries: readonly Entry[];
  readonly revision: number;
  /** The number of keys with the prefix, and of those on earlier pages. */
  readonly total: number;
  readonly before: number;
}

/** A lock or an election. */
export interface Lock {
  readonly name: string;
  /** The holder, and then the waiters in the order of their turns. */
  readonly contenders: readonly Entry[];
  /** False if the name has more keys below it than one request returns, so that the holder may be missing. */
  readonly isComplete: boolean;
}

/** Reads what the key page shows. */
export class KeyReads {
  readonly #api: NodeApi;

  constructor(api: NodeApi) {
    this.#api = api;
  }

  /** Returns the prefixes that the user may read. The empty one means all keys. */
  async readablePrefixes(): Promise<readonly string[]> {
    return (await this.#api.call('listReadablePrefixes')).prefixes;
  }

  /** Lists the keys that follow `after`. The API's cursor would keep every later page at the revision of the first. */
  async listing(prefix: string, after: Value | undefined): Promise<Listing> {
    const query = { keysOnly: true, count: true, limit: PAGE_KEYS };
    const first = await this.#list({ ...query, prefix });
    const total = first.count ?? 0;
    const page = after === undefined ? first : await this.#list({ ...query, ...rest(prefix, after) });
    return { entries: page.entries, revision: page.revision, total, before: Math.max(0, total - (page.count ?? 0)) };
  }

  /** Returns null if the key has no value. */
  async entry(key: Value): Promise<Entry | null> {
    return (await this.#list(selecting(key))).entries[0] ?? null;
  }

  /** Returns what the user may do with a key, or for null with some key. */
  permissions(key: Value | null): Promise<Permissions> {
    return this.#api.call('getPermissions', { query: key === null ? {} : selecting(key) });
  }

  /** Returns null if the cluster has no leases, or the user may not list them. */
  leases(): Promise<Leases | null> {
    return unlessRefused(this.#api.call('listLeases'));
  }

  /** Returns null if the lease has ended, or the user may not read its keys. */
  async keysOf({ lease }: Lease): Promise<readonly Value[] | null> {
    const found = await unlessRefused(this.#api.call('getLease', { params: { lease }, query: { keys: true } }));
    return found?.keys ?? null;
  }

  /** Returns the locks for which any of these keys contends. */
  async locks(keys: readonly Pick<Entry, 'key' | 'lease'>[]): Promise<readonly Lock[]> {
    const names = [...new Set(keys.flatMap((entry) => lockNameOf(entry) ?? []))].slice(0, SHOWN_LEASES).sort();
    const locks = await Promise.all(names.map((name) => unlessRefused(this.#lock(name))));
    return locks
      .filter((lock) => lock !== null)
      .filter(({ contenders, isComplete }) => contenders.length > 0 || !isComplete);
  }

  async #lock(name: string): Promise<Lock> {
    const { entries, next } = await this.#list({ prefix: `${name}/`, keysOnly: true });
    const contenders = entries.filter((entry) => lockNameOf(entry) === name);
    return {
      name,
      contenders: contenders.sort((a, b) => a.createRevision - b.createRevision),
      isComplete: next === null,
    };
  }

  #list(query: ListQuery): Promise<Page> {
    return this.#api.call('listValues', { query });
  }
}

/** Returns the lock for which a key contends, or null. A contender's key ends with its own lease ID in hex. */
function lockNameOf({ key, lease }: Pick<Entry, 'key' | 'lease'>): string | null {
  const tail = `/${lease.toString(16)}`;
  return lease !== 0 && typeof key === 'string' && key.endsWith(tail) ? key.slice(0, -tail.length) : null;
}

const selecting = (key: Value) => ({ key: base64UrlOf(key), keyEncoding: 'base64url' }) as const;

/** Selects the keys with a prefix that follow a key. */
function rest(prefix: string, after: Value): ListQuery {
  const encoded = (bytes: Uint8Array): string => base64UrlOf({ base64: base64Of(bytes) });
  // UTF-8 never contains the byte 0xff, so the increment cannot overflow.
  const end = bytesOf(prefix).map((byte, i, all) => (i === all.length - 1 ? byte + 1 : byte));
  const from = encoded(Uint8Array.of(...bytesOf(after), 0));
  return { from, ...(prefix !== '' && { to: encoded(end) }), keyEncoding: 'base64url' };
}

/** The codes for an unsupported operation, a denial and a lease that does not exist. */
const REFUSALS = ['HS-2019', 'HS-2302', 'HS-2403'];

function unlessRefused<T>(reading: Promise<T>): Promise<T | null> {
  return reading.catch((thrown: unknown) => {
    if (isProblem(thrown) && REFUSALS.includes(thrown.code)) return null;
    throw thrown;
  });
}
