import type { Comparison, DeleteRequest, PutRequest, StoreResponse, TxnRequest, TxnResult } from '@hypersync/kv-model';
import type { ApiContext, Call } from '../call.ts';
import { preconditionFailed, revisionOfTag, type Tags } from '../preconditions.ts';
import { execute, invalidRequest, optionsOf } from './parameters.ts';

/**
 * Carries out a put or a delete of one key. If the call has preconditions, one transaction checks them and writes.
 * @throws HS-2317 if the key does not meet them; HS-2019 if the cluster has no transactions.
 */
export async function executeIfMet<Write extends PutRequest | DeleteRequest>(
  call: Call,
  context: ApiContext,
  write: Write,
): Promise<StoreResponse<Write>> {
  if (call.preconditions === null) return execute(call, context, write);
  const { match, noneMatch } = call.preconditions;
  // The write would be in the failure branch of a transaction, which a receipt states as a failed comparison.
  if (match !== null && optionsOf(call).receipt !== undefined)
    throw invalidRequest('A receipt cannot be combined with If-Match. Send a transaction that compares modRevision.');
  const unlessMatching: TxnRequest = {
    type: 'txn',
    compare: matchesNone(write.key, noneMatch ?? []),
    success: [write],
    failure: [],
  };
  // Comparisons are joined by "and", so the key matches one of several tags in the branch where "matches none" fails.
  const request: TxnRequest =
    match === null
      ? unlessMatching
      : { type: 'txn', compare: matchesNone(write.key, match), success: [], failure: [unlessMatching] };
  const response = await execute(call, context, request);
  if (match !== null && response.succeeded) throw preconditionFailed('If-Match');
  const { succeeded, results } = match === null ? response : (response.results[0] as TxnResult);
  if (!succeeded) throw preconditionFailed('If-None-Match');
  return { ...results[0], revision: response.revision, receipt: response.receipt } as StoreResponse<Write>;
}

/** Returns comparisons that all hold if the key matches none of the tags. */
function matchesNone(key: Uint8Array, tags: Tags): readonly Comparison[] {
  if (tags === '*') return [{ key, target: 'version', operator: '=', operand: 0 }];
  const revisions = tags.flatMap((tag) => revisionOfTag(tag) ?? []);
  return revisions.map((operand) => ({ key, target: 'modRevision', operator: '!=', operand }));
}
