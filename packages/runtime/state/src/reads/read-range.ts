import { aroundReserved, type RangeRequest, type StoreResponse } from '@hypersync/kv-model';
import type { Work } from '../machine/work.ts';
import type { IsolatedKeyspace } from '../kv/keyspace/isolated-keyspace.ts';
import { boundsOf } from '../kv/keyspace/keyspace.ts';
import { readPage } from '../kv/keyspace/queries.ts';
import { countAt } from './count-at.ts';

/**
 * Reads one page of a range, and counts all its keys if the request says so.
 *
 * @throws Refusal if the revision is not available.
 */
export function* readRange(
  keyspace: IsolatedKeyspace,
  request: RangeRequest,
  poolsBytes = false,
): Work<StoreResponse<RangeRequest>> {
  const page = yield* readPage(keyspace, request, poolsBytes);
  if (request.count !== true) return page;
  if (!page.more) return { ...page, count: page.entries.length };
  let count = 0;
  for (const part of aroundReserved(request) ?? [request])
    count += yield* countAt(keyspace, boundsOf(part), request.revision || page.revision);
  return { ...page, count };
}
