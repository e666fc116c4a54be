/** @file Converts results of the store to the JSON of the contract. */
import type {
  DeleteResult,
  KeyEntry,
  KeyRequest,
  KeyResult,
  PutResult,
  Sibling,
  TxnRequest,
  TxnResult,
} from '@hypersync/kv-model';
import { toJson } from '../bytes-as-json.ts';

/** Returns the revisions, the version and the lease of an entry. */
export function metadataOf({ createRevision, modRevision, version, lease }: KeyEntry): object {
  return { createRevision, modRevision, version, lease };
}

/** Returns an entry as the schema `Entry` describes it. */
export function entryAsJson(entry: KeyEntry, keysOnly = false): object {
  const { createRevision, modRevision, version, lease, type } = entry;
  const value = keysOnly ? undefined : toJson(entry.value);
  const siblings = entry.siblings?.map(siblingAsJson);
  return { key: toJson(entry.key), value, type, siblings, createRevision, modRevision, version, lease };
}

export function siblingAsJson({ type, value }: Sibling): object {
  return { type, value: toJson(value) };
}

export function putAsJson({ previous, truncated }: PutResult): object {
  return { ...(previous && { previous: entryAsJson(previous) }), ...(truncated === true && { truncated }) };
}

export function deleteAsJson({ deleted, more, previous }: DeleteResult): object {
  return { deleted, more, previous: previous.map((entry) => entryAsJson(entry)) };
}

/** Returns the results of the branch that a transaction has carried out. */
export function transactionAsJson(request: TxnRequest, { succeeded, results }: TxnResult): object {
  const branch = succeeded ? request.success : request.failure;
  return { succeeded, results: results.map((result, i) => resultAsJson(branch[i]!, result)) };
}

function resultAsJson(request: KeyRequest, result: KeyResult): object {
  switch (result.type) {
    case 'range': {
      const keysOnly = request.type === 'range' && request.keysOnly;
      return { get: { entries: result.entries.map((entry) => entryAsJson(entry, keysOnly)), more: result.more } };
    }
    case 'put':
      return { put: putAsJson(result) };
    case 'delete':
      return { delete: deleteAsJson(result) };
    case 'txn':
      return { transaction: transactionAsJson(request as TxnRequest, result) };
  }
}

/** Returns the field `receipt`, if the response has one. */
export function receiptAsJson({ receipt }: { readonly receipt?: Uint8Array }): { readonly receipt?: string } {
  return receipt === undefined ? {} : { receipt: Buffer.from(receipt).toString('base64') };
}
