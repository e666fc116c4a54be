/** @file etcd's Range over the scans of the store, which neither sorts nor filters. */
import type { KeyEntry, KeyRange, RangeRequest as PageRequest } from '@hypersync/kv-model';
import { Answer, MAX_MESSAGE_BYTES } from './answers/answer.ts';
import { join, type Body } from './answers/body.ts';
import { ReturnedEntries, Selection, type Order, type SelectionOptions } from './answers/selection.ts';
import type { Entry } from './answers/wire.ts';
import type { Header } from './backend.ts';
import { clamp, rangeOf, sizeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { RangeRequest_SortOrder as SortOrder, RangeRequest_SortTarget as SortTarget } from './generated/rpc_pb.ts';
import { RangeResponseSchema, type RangeRequest } from './generated/rpc_pb.ts';
import { encode } from './methods.ts';

/** In the order of etcd's enumeration. */
const ORDERS: readonly Order['by'][] = ['key', 'version', 'createRevision', 'modRevision', 'value'];

/** The memory for an entry that the store has returned, besides its key and value. */
const RETURNED_ENTRY_BYTES = 400;

/** The entries that the store has returned, or a range that is still to be scanned. */
export type Entries =
  | { readonly returned: readonly KeyEntry[] }
  | { readonly range: KeyRange; readonly revision: number; readonly written?: readonly KeyRange[] };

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

function orderOf({ sortTarget, sortOrder }: RangeRequest): Order | null {
  const isDescending = sortOrder === SortOrder.DESCEND;
  return sortTarget === SortTarget.KEY && !isDescending ? null : { by: ORDERS[sortTarget]!, isDescending };
}

function filterOf(request: RangeRequest): (entry: Pick<Entry, 'modRevision' | 'createRevision'>) => boolean {
  const between = (min: bigint, max: bigint): ((revision: number) => boolean) => {
    const [low, high] = [Number(min), max === 0n ? Number.POSITIVE_INFINITY : Number(max)];
    return (revision) => revision >= low && revision <= high;
  };
  const isModified = between(request.minModRevision, request.maxModRevision);
  const isCreated = between(request.minCreateRevision, request.maxCreateRevision);
  return ({ modRevision, createRevision }) => isModified(modRevision) && isCreated(createRevision);
}

interface Criteria extends SelectionOptions {
  /** Whether to select an entry, given its position in the range. */
  readonly wants?: (entry: Pick<Entry, 'modRevision' | 'createRevision'>, position: number) => boolean;
}

/** Selects among entries, and counts all of them. */
export async function select(
  answer: Answer,
  entries: Entries,
  { wants = () => true, ...options }: Criteria = {},
): Promise<{ readonly selection: Selection; readonly count: number }> {
  if ('returned' in entries) {
    const source = new ReturnedEntries(entries.returned);
    const selection = new Selection(answer, source, options);
    answer.use(entries.returned.reduce((sum, entry) => sum + sizeOf(entry) + RETURNED_ENTRY_BYTES, 0));
    for (const entry of source.entries.filter(wants)) selection.add(entry);
    return { selection, count: source.entries.length };
  }
  const { reader } = answer;
  const selection = new Selection(answer, reader, options);
  const scan = reader.scan(entries.range, entries.revision, entries.written);
  let count = 0;
  const takePage = (): boolean => {
    const page = scan.next();
    for (const [key, version] of page.value ?? []) {
      if (!wants(version, count++)) continue;
      // Only the record has the wide ID of a lease.
      selection.add(version.lease === 0 ? { ...version, key } : reader.entryAt(version.locator));
    }
    return page.done !== true;
  };
  while (await answer.step(takePage)) {
    if (selection.certainBytes > MAX_MESSAGE_BYTES) throw etcdError('responseTooLarge');
    await selection.settle();
  }
  return { selection, count };
}

/** Filters, sorts and limits all entries of a range, and returns the `RangeResponse`. */
export async function rangeBody(
  answer: Answer,
  request: RangeRequest,
  entries: Entries,
  header: Header,
): Promise<Body> {
  const limit = clamp(request.limit) || Number.POSITIVE_INFINITY;
  const scanLimit = request.countOnly ? 0 : scanLimitOf(request) || Number.POSITIVE_INFINITY;
  const passesFilters = filterOf(request);
  const { selection, count } = await select(answer, entries, {
    wants: (entry, position) => position < scanLimit && passesFilters(entry),
    keysOnly: request.keysOnly,
    order: orderOf(request),
    limit,
  });
  return join(
    encode(RangeResponseSchema, { header }),
    await selection.finish(RangeResponseSchema.field.kvs.number),
    encode(RangeResponseSchema, { more: selection.added > limit, count: BigInt(count) }),
  );
}

/** Serves a Range call. */
export async function range(request: RangeRequest, exchange: Exchange): Promise<void> {
  const { backend } = exchange;
  const query = firstPageOf(request);
  // This checks and records the access, and waits until the node has the revision that the read must see.
  const probe = await exchange.execute(
    { ...query, limit: 1, keysOnly: true },
    request.serializable ? backend.local : {},
  );
  using answer = new Answer(exchange);
  const { reader } = answer;
  if (reader.revision < probe.revision) throw etcdError('stopped');
  const current = probe.revision < reader.oldestRevision ? reader.revision : probe.revision;
  const entries = { range: rangeOf(request), revision: query.revision || current };
  await answer.send(await rangeBody(answer, request, entries, backend.header(current)));
}
