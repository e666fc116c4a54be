/** @file The store's reads and deletes under a keyed mechanism. */
import { isUtf8 } from 'node:buffer';
import { errorFrom, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import type { Position, StateEntry } from '@hypersync/interface';
import type { DeleteRequest, KeyEntry, KeyRange, RangeRequest, StoreResponse } from '@hypersync/kv-model';
import type { StateOptions, StateRequests } from './state-requests.ts';
import { textRangesOf } from './text-ranges.ts';

const NOTHING = new Uint8Array();
/** The deletes of one range that are in flight together. */
const DELETE_BATCH = 256;

interface Page {
  readonly entries: readonly StateEntry[];
  readonly more: boolean;
  readonly position?: Position | undefined;
}

/** Converts a mechanism's entry to the form in the store's responses, without revisions or a lease. */
export function keyEntryOf({ key, values }: StateEntry): KeyEntry {
  const { type, value = NOTHING } = values.at(-1) ?? {};
  return {
    key: toUtf8(key),
    value,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease: 0,
    ...(type !== undefined && { type }),
    ...(values.length > 1 && { siblings: values.slice(0, -1) }),
  };
}

/** Returns the bytes in an entry's key and values. */
export function sizeOf({ key, values }: StateEntry): number {
  return values.reduce((sum, { value, saved }) => sum + value.length + (saved?.length ?? 0), key.length);
}

/** Returns the fields that every response has under a mechanism without revisions. */
export function stampOf(position: Position | undefined): Pick<StoreResponse, 'revision' | 'position'> {
  return position?.class === 'causal' ? { revision: 0, position } : { revision: 0 };
}

/** Answers a range request from the mechanism's keys. */
export async function readKeys(
  state: StateRequests,
  request: RangeRequest,
  options: StateOptions,
): Promise<StoreResponse> {
  const read = request.end === undefined ? readOne : readPage;
  const { entries, more, position } = await read(state, request, options);
  const page = { type: 'range', entries: entries.map(keyEntryOf), more, ...stampOf(position) } as const;
  if (request.count !== true) return page;
  if (!more) return { ...page, count: entries.length };

  let count = 0;
  for await (const keys of keysIn(state, request, LIMITS.rangeKeys, options)) count += keys.length;
  return { ...page, count };
}

async function readOne(state: StateRequests, request: RangeRequest, options: StateOptions): Promise<Page> {
  const key = storableKey(request.key);
  if (key === null) return { entries: [], more: false };
  const { result, position } = await state.get(key, options);
  const entry = { key, values: request.keysOnly === true ? [] : result.values };
  return { entries: result.values.length === 0 ? [] : [entry], more: false, position };
}

async function readPage(state: StateRequests, request: RangeRequest, options: StateOptions): Promise<Page> {
  const maxKeys = Math.min(request.limit || LIMITS.rangeKeys, LIMITS.rangeKeys);
  const form = request.keysOnly === true ? 'keys' : 'values';
  let page: Page = { entries: [], more: false };
  for (const range of textRangesOf(request)) {
    const limit = maxKeys - page.entries.length;
    const maxBytes = page.entries.reduce((left, entry) => left - sizeOf(entry), LIMITS.rangeBytes);
    if (limit <= 0 || maxBytes <= 0) {
      const { result } = await state.scan({ ...range, limit: 1, maxBytes: 1, form: 'keys' }, options);
      return { ...page, more: result.entries.length > 0 };
    }

    const { result, position } = await state.scan({ ...range, limit, maxBytes, form }, options);
    page = { entries: [...page.entries, ...result.entries], more: result.more, position };
    if (page.more) break;
  }
  return page;
}

/** Yields the keys of a range in pages that are not empty. */
async function* keysIn(
  state: StateRequests,
  range: KeyRange,
  limit: number,
  options: StateOptions,
): AsyncGenerator<readonly string[]> {
  for (const { from: first, to } of textRangesOf(range)) {
    let from = first;
    for (;;) {
      const { result } = await state.scan({ from, to, limit, maxBytes: LIMITS.rangeBytes, form: 'keys' }, options);
      const keys = result.entries.map(({ key }) => key);
      if (keys.length === 0) break;
      yield keys;
      if (!result.more) break;
      from = `${keys.at(-1)}\0`;
    }
  }
}

type Deleted = StoreResponse<DeleteRequest>;

/** Deletes one key or a range of keys. */
export async function deleteKeys(
  state: StateRequests,
  request: DeleteRequest,
  options: StateOptions,
): Promise<Deleted> {
  if (request.end !== undefined) return deleteRange(state, request, options);
  const key = storableKey(request.key);
  const answer = key === null ? null : await state.write({ type: 'delete', key }, options);
  const deleted = answer?.result.deleted === true ? 1 : 0;
  return { type: 'delete', deleted, more: false, previous: [], ...stampOf(answer?.position) };
}

/** Deletes the keys of a range one by one, except for the `spared` ones. Each is an operation of its own. */
export async function deleteRange(
  state: StateRequests,
  request: DeleteRequest,
  { session: _session, ...options }: StateOptions,
  spared: ReadonlySet<string> = new Set(),
): Promise<Deleted> {
  const limit = request.limit || LIMITS.requestKeys;
  let deleted = 0;
  let more = false;
  let position: Position | undefined;
  const deleteOne = async (key: string): Promise<void> => {
    const answer = await state.write({ type: 'delete', key }, options);
    if (answer.result.deleted) deleted++;
    position = answer.position;
  };

  try {
    for await (const page of keysIn(state, request, DELETE_BATCH, options)) {
      options.readmit?.();
      const keys = page.filter((key) => !spared.has(key));
      more = keys.length > limit - deleted;
      const results = await Promise.allSettled(keys.slice(0, limit - deleted).map(deleteOne));
      const failure = results.find((result) => result.status === 'rejected');
      if (failure !== undefined) throw failure.reason;
      if (more) break;
    }
  } catch (thrown) {
    throw deleted === 0 ? thrown : partlyDone(thrown, `Keys deleted before that: ${deleted}.`);
  }
  return { type: 'delete', deleted, more, previous: [], ...stampOf(position) };
}

/** Adds to an error what the earlier steps of its request have changed. */
export function partlyDone(thrown: unknown, progress: string): HyperSyncError {
  const { code, message, details } = errorFrom(thrown);
  const hint = 'Remove the cause, and repeat the request to complete it.';
  return new HyperSyncError(code, `${message} ${progress}`, { hint, details, cause: thrown });
}

/** Returns null for a key that no mechanism can hold. */
function storableKey(key: Uint8Array): string | null {
  return key.length <= LIMITS.keyBytes && isUtf8(key) ? Buffer.from(key).toString() : null;
}
