/** @file etcd's Range over the pages of the store, which neither sorts nor filters. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { keyAfter, type KeyEntry, type RangeRequest as PageRequest } from '@hypersync/kv-model';
import { clamp, keyValueOf, NO_BYTES, rangeOf, sizeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { RangeRequest_SortOrder as SortOrder, RangeRequest_SortTarget as SortTarget } from './generated/rpc_pb.ts';
import type { RangeRequest, RangeResponseSchema } from './generated/rpc_pb.ts';

type RangeBody = Required<Pick<MessageInitShape<typeof RangeResponseSchema>, 'kvs' | 'more' | 'count'>>;
type Order = (a: KeyEntry, b: KeyEntry) => number;

/** The entries of a range in key order, page by page. */
export type Pages = AsyncIterable<readonly KeyEntry[]> | Iterable<readonly KeyEntry[]>;

export const byKey: Order = (a, b) => Buffer.compare(a.key, b.key);

/** In the order of etcd's enumeration. */
const ORDERS: readonly Order[] = [
  byKey,
  (a, b) => a.version - b.version,
  (a, b) => a.createRevision - b.createRevision,
  (a, b) => a.modRevision - b.modRevision,
  (a, b) => Buffer.compare(a.value, b.value),
];

/** Returns the store request for the first page of a range. */
export function firstPageOf(request: RangeRequest): PageRequest {
  const range = rangeOf(request);
  if (request.sortTarget >>> 0 >= ORDERS.length || request.sortOrder >>> 0 > SortOrder.DESCEND)
    throw etcdError('invalidSort');
  const keysOnly = request.countOnly || (request.keysOnly && request.sortTarget !== SortTarget.VALUE);
  return { type: 'range', ...range, revision: clamp(request.revision), limit: scanLimitOf(request), keysOnly };
}

/**
 * Returns how many keys, in key order, determine the entries of the response, or 0 if all do. Like etcd, it takes one
 * more than the limit, and does so before sorting if the request has a sort target but no sort order.
 */
function scanLimitOf(request: RangeRequest): number {
  const { countOnly, limit, sortOrder, sortTarget } = request;
  if (countOnly) return 1;
  const isInKeyOrder = sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY;
  const bounds = [request.minModRevision, request.maxModRevision, request.minCreateRevision, request.maxCreateRevision];
  const needsAll = (sortOrder !== SortOrder.NONE && !isInKeyOrder) || bounds.some((bound) => bound !== 0n);
  return limit <= 0n || needsAll ? 0 : clamp(limit + 1n);
}

/** Reads a range at a revision that this node has applied. `first` is its first page, if that has been read. */
export async function* pagesAt(
  exchange: Exchange,
  request: PageRequest & { readonly revision: number },
  first?: { readonly entries: readonly KeyEntry[]; readonly more: boolean },
): AsyncGenerator<readonly KeyEntry[]> {
  const { local } = exchange.backend;
  let left = request.limit || Number.MAX_SAFE_INTEGER;
  for (let page = first ?? (await exchange.execute(request, local)); ;) {
    yield page.entries;
    left -= page.entries.length;
    if (!page.more || left <= 0) return;
    if (exchange.isOver) throw etcdError('timeout');
    page = await exchange.execute({ ...request, key: keyAfter(page.entries.at(-1)!.key), limit: left }, local);
  }
}

/**
 * Gathers the entries that `keep` leaves after each page. If there are several pages, they count against the client's
 * quota until the call is over.
 */
export async function gather(
  exchange: Exchange,
  pages: Pages,
  keep: (entries: KeyEntry[]) => KeyEntry[] = (entries) => entries,
): Promise<KeyEntry[]> {
  let [entries, reserved]: [KeyEntry[], number] = [[], 0];
  for await (const page of pages) {
    const held = entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
    if (held > reserved) exchange.onEnd(exchange.reserve(held - reserved));
    reserved = Math.max(reserved, held);
    entries = keep(entries.concat(page));
  }
  return entries;
}

/** Filters, sorts and limits a range. Without `total`, the pages must hold all of its keys. */
export async function selectFrom(
  exchange: Exchange,
  request: RangeRequest,
  pages: Pages,
  total?: number,
): Promise<RangeBody> {
  const limit = clamp(request.limit) || Number.POSITIVE_INFINITY;
  const scanLimit = scanLimitOf(request) || Number.POSITIVE_INFINITY;
  const ascending = ORDERS[request.sortTarget]!;
  const order: Order = request.sortOrder === SortOrder.DESCEND ? (a, b) => ascending(b, a) : ascending;
  let count = 0;
  async function* candidates(): AsyncGenerator<readonly KeyEntry[]> {
    for await (const page of pages) {
      const wanted = request.countOnly ? 0 : Math.max(0, scanLimit - count);
      count += page.length;
      yield page.slice(0, wanted).filter((entry) => passesFilters(request, entry));
    }
  }
  const entries = await gather(exchange, candidates(), (all) => all.sort(order).slice(0, limit + 1));
  const kvs = entries.slice(0, limit).map((one) => keyValueOf(request.keysOnly ? { ...one, value: NO_BYTES } : one));
  return { kvs, more: entries.length > limit, count: BigInt(total ?? count) };
}

function passesFilters(request: RangeRequest, { modRevision, createRevision }: KeyEntry): boolean {
  const isWithin = (revision: number, min: bigint, max: bigint): boolean =>
    revision >= min && (max === 0n || revision <= max);
  return (
    isWithin(modRevision, request.minModRevision, request.maxModRevision) &&
    isWithin(createRevision, request.minCreateRevision, request.maxCreateRevision)
  );
}

/** Serves a Range call. All pages are read at the revision of the first. */
export async function range(
  request: RangeRequest,
  exchange: Exchange,
): Promise<MessageInitShape<typeof RangeResponseSchema>> {
  const { backend } = exchange;
  const query = firstPageOf(request);
  const options = request.serializable ? backend.local : {};
  const first = await exchange.execute({ ...query, count: query.limit !== 0 }, options);
  const pages = pagesAt(exchange, { ...query, revision: query.revision || first.revision }, first);
  return { header: backend.header(first.revision), ...(await selectFrom(exchange, request, pages, first.count)) };
}
