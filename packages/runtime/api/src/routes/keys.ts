/** @file The REST handlers for ranges of keys, transactions and key watches. */
import { isReserved, keyAfter, selectsEveryKey, type KeyRange, type KeyWatchBatch } from '@hypersync/kv-model';
import { permissionsFor, type Action } from '@hypersync/access';
import type { Handler } from '../call.ts';
import { cannotRecognizeRetry } from '../idempotency.ts';
import { countedChanges } from '../memory/counted-events.ts';
import { answerRead, notConditional, TaggedResponse, tagOfEntry, tagOfRevision } from '../preconditions.ts';
import { RawResponse } from '../raw-response.ts';
import type { Compaction } from '../rest.ts';
import { executeIfMet } from '../store/conditional-write.ts';
import { pageAsJson } from '../store/page-json.ts';
import { KeyEvents, parseEventId } from '../store/key-events.ts';
import { execute, invalidRequest, keyAsText, keyIn, optionsOf, rangeIn } from '../store/parameters.ts';
import { requirePrevious } from '../store/previous-values.ts';
import { readablePrefixes } from '../store/readable-prefixes.ts';
import { checkOrder, putOf, transactionOf, type PutBody, type TransactionBody } from '../store/requests.ts';
import { deleteAsJson, putAsJson, receiptAsJson, transactionAsJson } from '../store/responses.ts';
import { sessionAfter } from '../store/session-token.ts';
import type { StreamedEvent } from '../streams.ts';

const PAGE_KEYS = 1000;
const PROGRESS_MS = 5000;
const SELECTS_RANGE = 'The request selects a range of keys';

/** The optional parameters of these routes. */
interface Parameters {
  readonly limit?: number;
  readonly revision?: number;
  readonly cursor?: string;
  readonly keysOnly?: boolean;
  readonly count?: boolean;
  readonly previous?: boolean;
  readonly all?: boolean;
}

export const listValues: Handler = async (call, context) => {
  const { limit = PAGE_KEYS, cursor, keysOnly, count, revision: wanted } = call.parameters as Parameters;
  const start = { ...rangeIn(call), revision: wanted };
  const range = cursor === undefined ? start : { ...start, ...continuation(start, cursor) };
  if (start.end !== undefined && call.preconditions?.match != null) throw notConditional(SELECTS_RANGE);
  const page = await execute(call, context, { type: 'range', ...range, limit, keysOnly, count });
  const { entries, more } = page;
  const revision = range.revision || page.revision;
  const next = more ? `${revision}.${Buffer.from(keyAfter(entries.at(-1)!.key)).toString('base64url')}` : null;
  const others = { more, next, count: page.count, revision, ...sessionAfter(call, page.position) };
  const content = (): RawResponse =>
    new RawResponse('application/json; charset=utf-8', pageAsJson(entries, keysOnly === true, others));
  return start.end === undefined ? answerRead(call.preconditions, tagOfEntry(entries[0]), content) : content();
};

/** Parses a cursor, which is the revision and the key at which a range continues. */
function continuation({ key: first, end }: KeyRange, cursor: string): { key: Uint8Array; revision: number } {
  const [revision, encoded = ''] = cursor.split('.');
  const key = Buffer.from(encoded, 'base64url');
  if (end !== undefined && key.compare(first) > 0) return { key, revision: Number(revision) };
  throw invalidRequest('The request URL: $.cursor belongs to another selection of keys.');
}

export const listReadablePrefixes: Handler = async (call, context) => {
  const firstKeyOf = async (range: KeyRange): Promise<Uint8Array | undefined> =>
    (await execute(call, context, { type: 'range', ...range, limit: 1, keysOnly: true })).entries[0]?.key;
  return { prefixes: await readablePrefixes(call.guard.allowedKeys('keys:read'), firstKeyOf) };
};

export const getPermissions: Handler = async (call) => {
  const key = keyIn(call, 'key');
  const allows = (action: Action): boolean =>
    key === undefined
      ? call.guard.allows({ action })
      : !isReserved({ key }) && call.guard.allows({ action, keys: { key } });
  return { write: allows('keys:write'), delete: allows('keys:delete') };
};

export const putValue: Handler = async (call, context) => {
  const request = putOf(keyIn(call, 'key')!, call.body as PutBody, '$');
  if (!context.node().store.isAvailable) keyAsText(request.key);
  const response = await executeIfMet(call, context, request);
  const { revision, position } = response;
  const content = { ...putAsJson(response), ...receiptAsJson(response), revision, ...sessionAfter(call, position) };
  return new TaggedResponse(revision === 0 ? null : tagOfRevision(revision), content);
};

export const deleteValue: Handler = async (call, context) => {
  const [node, key] = [context.node(), keyIn(call, 'key')!];
  const { previous = false } = call.parameters as Parameters;
  if (node.store.isKeyed) keyAsText(key);
  if (node.store.isAvailable || node.store.isKeyed || previous || call.preconditions !== null)
    return deleteValues(call, context);
  await call.guard.perform(permissionsFor('keys:delete', { key }), (reauthorize) =>
    node.propose({ key: keyAsText(key), value: null }, { ...optionsOf(call), readmit: reauthorize }),
  );
  return { more: false, previous: [], revision: 0 };
};

export const deleteValues: Handler = async (call, context) => {
  const { all = false, limit, previous } = call.parameters as Parameters;
  const range = rangeIn(call);
  checkOrder(range, 'The request URL');
  // An unset variable in a script must not empty the store.
  if (selectsEveryKey(range) && !all)
    throw invalidRequest('The request URL selects every key. Give a prefix or a range, or confirm it with all=true.');
  if (range.end !== undefined && call.preconditions !== null) throw notConditional(SELECTS_RANGE);
  if (range.end !== undefined && call.idempotencyKey !== null && context.node().store.isKeyed)
    throw cannotRecognizeRetry('Without total order, the delete of a range');
  const response = await executeIfMet(call, context, { type: 'delete', ...range, limit, previous, all });
  return {
    ...deleteAsJson(response),
    ...receiptAsJson(response),
    revision: response.revision,
    ...sessionAfter(call, response.position),
  };
};

export const transact: Handler = async (call, context) => {
  const request = transactionOf(call.body as TransactionBody, '$');
  const response = await execute(call, context, request);
  return { ...transactionAsJson(request, response), ...receiptAsJson(response), revision: response.revision };
};

export const compact: Handler = async (call, context) => {
  const { revision } = call.body as Compaction;
  return { revision: (await execute(call, context, { type: 'compact', revision })).revision };
};

export const watchKeys: Handler = async (call, { node, streams }) => {
  const { revision: wanted, previous } = call.parameters as Parameters;
  const resumed = call.lastEventId ? parseEventId(call.lastEventId) : null;
  const revision = resumed === null ? wanted : resumed.revision + 1;
  const range = rangeIn(call);
  call.held.push(...permissionsFor('keys:watch', range));
  call.guard.require(call.held);
  const watch = node().store.watchKeys(
    { ...range, revision, previous, progressMs: PROGRESS_MS },
    { ...call.trace, sharesChanges: true },
  );
  try {
    // A watch that cannot start gets an error status, on which an EventSource stops reconnecting.
    const first = (await streams.whileReady(watch.next())).value as KeyWatchBatch;
    if (previous === true) await requirePrevious(node().store, { ...range, revision: first.revision + 1 }, call.memory);
    return streams.answerWhileReady<readonly StreamedEvent[]>(
      call,
      () => new KeyEvents(countedChanges(watch, call.memory), first, resumed),
      (events) => events,
    );
  } catch (thrown) {
    await watch.return?.();
    throw thrown;
  }
};
