/** @file The requests with which the key page reads keys, leases and locks. */
import type { Entry, Leases, Page, Permissions, Requests, Value } from '../rest.ts';
import { callerWith, isProblem } from './node-api.ts';
import { base64Of, base64UrlOf, bytesOf } from './stored-bytes.ts';

const PAGE_KEYS = 50;
/** The page reads the keys of this many leases, and the queues of this many locks, with one request each. */
export const SHOWN_LEASES = 20;

/** A lease, as the list of all leases describes it. */
export type Lease = Leases['leases'][number];

type ListQuery = NonNullable<Requests['listValues']['query']>;

/** One page of the keys with a prefix. */
export interface Listing {
  readonly prefix: string;
  readonly pageEnds: readonly Value[];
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

/** A key that the user has opened. */
export interface OpenKey {
  /** Null if the key has no value. */
  readonly entry: Entry | null;
  readonly mayDo: Permissions;
}

/** The part of the store that the user has asked for. */
export interface Selection {
  /** Null for the first prefix that the user may read. */
  readonly prefix: string | null;
  /** The last key of each page before the one that is shown. */
  readonly pageEnds: readonly Value[];
  /** The lock for which the open key contends. */
  readonly lockName: string | null;
}

/** What the key page shows, except the open key. */
export interface StoreView {
  /** Identifies the selection and the store's revision; null if the revision is unknown. */
  readonly stamp: string | null;
  /** Prefixes that the user may read. The empty one means all keys. */
  readonly readable: readonly string[];
  /** Null if no prefix was selected and none was found that the user may read. */
  readonly listing: Listing | null;
  /** Null if the cluster has no leases, or the user may not list them. */
  readonly leases: readonly Lease[] | null;
  /** The keys of the leases that are shown, as far as the user may read them. */
  readonly leaseKeys: ReadonlyMap<number, readonly Value[] | null>;
  readonly locks: readonly Lock[];
  /** What the user may do with some key. */
  readonly mayDo: Permissions;
}

/** The timeout is longer than the node's own, so that the page can show the node's error. */
export const callStore = callerWith(15_000);

const list = (query: ListQuery): Promise<Page> => callStore('listValues', { query });

/** Returns null if the key has no value. */
export async function readEntry(key: Value, keysOnly = false): Promise<Entry | null> {
  return (await list({ ...selecting(key), keysOnly })).entries[0] ?? null;
}

/** Reads a key. Its value, which can be large, is read again only if its revision has changed or is unknown. */
export async function readOpenKey(key: Value, last: OpenKey | null): Promise<OpenKey> {
  const known = last?.entry?.modRevision ? last.entry : null;
  const isUnchanged = known !== null && (await readEntry(key, true))?.modRevision === known.modRevision;
  const entry = isUnchanged ? known : await readEntry(key);
  return { entry, mayDo: await callStore('getPermissions', { query: selecting(key) }) };
}

/** Reads the leases. The keys are read again only if the store's revision has changed or is unknown. */
export async function readStore(selection: Selection, last: StoreView | null): Promise<StoreView> {
  const { leases = null, revision } = (await unlessRefused(callStore('listLeases'))) ?? {};
  const mayDo = await callStore('getPermissions');
  const stamp = revision === undefined ? null : JSON.stringify([revision, selection]);
  if (stamp !== null && stamp === last?.stamp) return { ...last, leases, mayDo };
  const { prefixes: readable } = await callStore('listReadablePrefixes');
  const prefix = selection.prefix ?? readable[0];
  const [listing, attached] = await Promise.all([
    prefix === undefined ? null : readListing(prefix, selection.pageEnds),
    Promise.all((leases ?? []).slice(0, SHOWN_LEASES).map(async (one) => [one.lease, await readKeysOf(one)] as const)),
  ]);
  const leased = attached.flatMap(([lease, keys]) => keys?.map((key) => ({ key, lease })) ?? []);
  const locks = await readLocks([selection.lockName, ...[...(listing?.entries ?? []), ...leased].map(lockNameOf)]);
  return { stamp, readable, listing, leases, leaseKeys: new Map(attached), locks, mayDo };
}

/** Lists one page. The API's cursor would keep every later page at the revision of the first. */
async function readListing(prefix: string, pageEnds: readonly Value[]): Promise<Listing> {
  const query = { keysOnly: true, count: true, limit: PAGE_KEYS };
  const first = await list({ ...query, prefix });
  const [total, after] = [first.count ?? 0, pageEnds.at(-1)];
  const {
    entries,
    revision,
    count = 0,
  } = after === undefined ? first : await list({ ...query, ...rest(prefix, after) });
  return { prefix, pageEnds, entries, revision, total, before: Math.max(0, total - count) };
}

/** Returns null if the lease has ended, or the user may not read its keys. */
async function readKeysOf({ lease }: Lease): Promise<readonly Value[] | null> {
  const found = await unlessRefused(callStore('getLease', { params: { lease }, query: { keys: true } }));
  return found?.keys ?? null;
}

async function readLocks(candidates: readonly (string | null)[]): Promise<readonly Lock[]> {
  const names = [...new Set(candidates.filter((name) => name !== null))].slice(0, SHOWN_LEASES).sort();
  const locks = await Promise.all(names.map((name) => unlessRefused(readLock(name))));
  return locks
    .filter((lock) => lock !== null)
    .filter(({ contenders, isComplete }) => contenders.length > 0 || !isComplete);
}

async function readLock(name: string): Promise<Lock> {
  const { entries, next } = await list({ prefix: `${name}/`, keysOnly: true });
  const contenders = entries.filter((entry) => lockNameOf(entry) === name);
  return {
    name,
    contenders: contenders.sort((a, b) => a.createRevision - b.createRevision),
    isComplete: next === null,
  };
}

/** Returns the lock for which a key contends, or null. A contender's key ends with its own lease ID in hex. */
export function lockNameOf({ key, lease }: Pick<Entry, 'key' | 'lease'>): string | null {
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
