/** @file Implements etcd's Range, with its sorting and filters, on the scans of the store, which have neither. */
import { FIRST_NARROWED_ID, type KeyEntry, type KeyRange, type RangeRequest as PageRequest } from '@hypersync/kv-model';
import { fieldBytes, numberField } from '@hypersync/network/protobuf';
import { Answer, MAX_MESSAGE_BYTES } from './answers/answer.ts';
import { join, type Body } from './answers/body.ts';
import { MIN_PIECE_BYTES } from './answers/memory.ts';
import { ReturnedEntries, Selection, type Order, type SelectionOptions } from './answers/selection.ts';
import { viewBytes, writeEntry, type Entry } from './answers/wire.ts';
import type { Backend } from './backend.ts';
import { clamp, rangeOf, sizeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { RangeRequest_SortOrder as SortOrder, RangeRequest_SortTarget as SortTarget } from './generated/rpc_pb.ts';
import { RangeResponseSchema, type RangeRequest } from './generated/rpc_pb.ts';

const FIELD = RangeResponseSchema.field;
const COUNT_OF_ONE = numberField(FIELD.count.number, 1);

/** The sort targets, in the order of etcd's enumeration. */
const ORDERS: readonly Order['by'][] = ['key', 'version', 'createRevision', 'modRevision', 'value'];

/** The memory for an entry that the store has returned, besides its key and value. */
const RETURNED_ENTRY_BYTES = 400;

/** A range that is still to be scanned. */
interface StoredRange {
  readonly range: KeyRange;
  readonly revision: number;
  readonly written?: readonly KeyRange[];
}

/** The entries that the store has returned, or where to find them. */
export type Entries = { readonly returned: readonly KeyEntry[] } | StoredRange;

/** Returns the store request for the first page of a range. */
export function firstPageOf(request: RangeRequest): PageRequest {
  const range = rangeOf(request);
  if (request.sortTarget >>> 0 >= ORDERS.length || request.sortOrder >>> 0 > SortOrder.DESCEND)
    throw etcdError('invalidSort');
  const keysOnly = request.countOnly || (request.keysOnly && request.sortTarget !== SortTarget.VALUE);
  return { type: 'range', ...range, revision: clamp(request.revision), limit: scanLimitOf(request), keysOnly };
}

/**
 * Returns how many keys, in key order, determine the entries of the response. As in a store request, 0 means no limit.
 * Like etcd, it takes one key more than the request's limit, and does so before sorting if the request has a sort
 * target but no sort order.
 */
function scanLimitOf(request: RangeRequest): number {
  const { countOnly, limit, sortOrder, sortTarget } = request;
  if (countOnly) return 1;
  const isInKeyOrder = sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY;
  const needsAll = (sortOrder !== SortOrder.NONE && !isInKeyOrder) || hasFilters(request);
  return limit <= 0n || needsAll ? 0 : clamp(limit + 1n);
}

function hasFilters({ minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }: RangeRequest): boolean {
  return minModRevision !== 0n || maxModRevision !== 0n || minCreateRevision !== 0n || maxCreateRevision !== 0n;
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
  /** How many keys, in key order, are candidates. The others are only counted. */
  readonly scanLimit?: number;
  readonly wants?: (entry: Pick<Entry, 'modRevision' | 'createRevision'>) => boolean;
}

/** Selects among entries, and counts all of them. */
export async function select(
  answer: Answer,
  entries: Entries,
  { scanLimit = Number.POSITIVE_INFINITY, wants = () => true, ...options }: Criteria = {},
): Promise<{ readonly selection: Selection; readonly count: number }> {
  if ('returned' in entries) {
    const source = new ReturnedEntries(entries.returned);
    const selection = new Selection(answer, source, options);
    answer.use(entries.returned.reduce((sum, entry) => sum + sizeOf(entry) + RETURNED_ENTRY_BYTES, 0));
    for (const entry of source.entries.slice(0, scanLimit).filter(wants)) selection.add(entry);
    return { selection, count: source.entries.length };
  }
  const selection = new Selection(answer, answer.reader, options);
  const scanned = scanLimit === 0 ? 0 : await scanInto(selection, answer, entries, { scanLimit, wants });
  return { selection, count: scanned < scanLimit ? scanned : await countKeys(answer, entries) };
}

/** Scans a range into a selection, and returns the number of keys scanned. */
async function scanInto(
  selection: Selection,
  answer: Answer,
  { range: keys, revision, written }: StoredRange,
  { scanLimit, wants }: Required<Pick<Criteria, 'scanLimit' | 'wants'>>,
): Promise<number> {
  const { reader } = answer;
  const scan = reader.scan(keys, revision, written, scanLimit);
  let count = 0;
  const takePage = (): boolean => {
    const page = scan.next();
    for (const { 0: key, 1: found } of page.value ?? []) {
      if (count++ >= scanLimit || !wants(found)) continue;
      const { locator, size, createRevision, modRevision, version, lease } = found;
      // The index lacks the full 64-bit ID of a lease, so that is read from the stored record.
      const wideLease = lease < FIRST_NARROWED_ID ? undefined : reader.viewAt(locator, 0).wideLease;
      selection.add({ locator, key, size, createRevision, modRevision, version, lease, wideLease });
    }
    return page.done !== true;
  };
  while (await answer.step(takePage)) {
    if (selection.certainBytes > MAX_MESSAGE_BYTES) throw etcdError('responseTooLarge');
    await selection.settle();
  }
  return count;
}

async function countKeys(answer: Answer, { range: keys, revision, written }: StoredRange): Promise<number> {
  const counting = answer.reader.count(keys, revision, written);
  for (;;) {
    const step = await answer.step(() => counting.next());
    if (step.done === true) return step.value;
  }
}

/** Filters, sorts and limits all entries of a range, and returns the `RangeResponse`. `header` is its encoded field. */
export async function rangeBody(
  answer: Answer,
  request: RangeRequest,
  entries: Entries,
  header: Uint8Array,
): Promise<Body> {
  const limit = clamp(request.limit) || Number.POSITIVE_INFINITY;
  const { selection, count } = await select(answer, entries, {
    scanLimit: request.countOnly ? 0 : scanLimitOf(request) || Number.POSITIVE_INFINITY,
    wants: filterOf(request),
    keysOnly: request.keysOnly,
    order: orderOf(request),
    limit,
  });
  return join(
    header,
    await selection.finish(FIELD.kvs.number),
    numberField(FIELD.more.number, Number(selection.added > limit)),
    numberField(FIELD.count.number, count),
  );
}

/** Returns the response for a key that exists, or null if it is large or has changed since the revision. */
function smallResponse(request: RangeRequest, backend: Backend, revision: number, header: Uint8Array): Buffer | null {
  const { key, keysOnly } = request;
  const view = backend.node.store.viewSmallValue(key, revision, MIN_PIECE_BYTES - key.length);
  if (view === null) return null;
  const response = Buffer.allocUnsafe(header.length + fieldBytes(viewBytes(view, keysOnly)) + COUNT_OF_ONE.length);
  response.set(header);
  response.set(COUNT_OF_ONE, writeEntry(response, header.length, FIELD.kvs.number, view, keysOnly));
  return response;
}

/** Serves a Range call. */
export async function range(request: RangeRequest, exchange: Exchange): Promise<void> {
  const { backend } = exchange;
  const query = firstPageOf(request);
  // This small read authorizes and audits the access, and waits until the node has the revision that the range must
  // see.
  const probe = await exchange.execute(
    { ...query, limit: 1, keysOnly: true },
    request.serializable ? backend.local : {},
  );
  if (query.end === undefined && !request.countOnly && !hasFilters(request)) {
    const header = backend.headerOnly(probe.revision);
    const revision = query.revision || probe.revision;
    const response = probe.entries.length === 0 ? header : smallResponse(request, backend, revision, header);
    if (response !== null) return exchange.sendWhole(response);
  }
  using answer = new Answer(exchange);
  const { reader } = answer;
  if (reader.revision < probe.revision) throw etcdError('stopped');
  const current = probe.revision < reader.oldestRevision ? reader.revision : probe.revision;
  const entries = { range: rangeOf(request), revision: query.revision || current };
  await answer.send(await rangeBody(answer, request, entries, backend.headerOnly(current)));
}
