/**
 * @file Refuses a delete of every key that its caller has not confirmed, because an empty prefix is usually a variable
 * that was not set. Only the client and the proposer check this. The confirmation is not part of the log.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyRange, StoreRequest } from './model.ts';

/** Whether a range has neither a start nor an end. */
export function selectsEveryKey({ key, end }: KeyRange): boolean {
  return key.length === 0 && end?.length === 0;
}

/** Throws HS-2400 if a request, or any branch of it, deletes every key without `all`. */
export function refuseUnconfirmedWipe(request: StoreRequest): void {
  if (request.type === 'txn') {
    for (const operation of request.success) refuseUnconfirmedWipe(operation);
    for (const operation of request.failure) refuseUnconfirmedWipe(operation);
  } else if (request.type === 'delete' && request.all !== true && selectsEveryKey(request)) {
    throw new HyperSyncError(
      codes.invalidStoreRequest,
      'The delete has an empty prefix or range, which selects every key.',
      {
        hint: 'Nothing was changed. Give a prefix or a range. To delete every key, set the field "all" of the delete to true.',
      },
    );
  }
}
