/** @file Refuses the fields of a store request that would be ignored. A JavaScript program may have made it by hand. */
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Comparison, KeyWatchRequest, StoreRequest } from './model.ts';

type Fields = { readonly [Type in StoreRequest['type']]: OptionRules<Extract<StoreRequest, { readonly type: Type }>> };

/** `checkStoreRequest` checks the numbers. */
const FIELDS: Fields = {
  range: {
    type: 'any',
    key: 'bytes',
    end: 'bytes?',
    revision: 'any',
    limit: 'any',
    keysOnly: 'boolean?',
    count: 'boolean?',
  },
  put: { type: 'any', key: 'bytes', value: 'bytes?', lease: 'any', previous: 'boolean?' },
  delete: { type: 'any', key: 'bytes', end: 'bytes?', limit: 'any', previous: 'boolean?', all: 'boolean?' },
  txn: { type: 'any', compare: 'array', success: 'array', failure: 'array' },
  grant: { type: 'any', lease: 'any', wideLease: 'string?', ttlSeconds: 'any', holdsHistory: 'boolean?' },
  'keep-alive': { type: 'any', lease: 'any', claim: { key: 'bytes', fencingToken: 'any', isHolder: 'boolean' } },
  revoke: { type: 'any', lease: 'any', holderStopped: 'boolean?' },
  lease: { type: 'any', lease: 'any', keys: 'boolean?', after: 'bytes?' },
  leases: { type: 'any' },
  compact: { type: 'any', revision: 'any' },
  'skip-revisions': { type: 'any', revision: 'any' },
  'restore-begin': { type: 'any', id: 'any', exact: 'boolean', revision: 'any' },
  'restore-chunk': { type: 'any', id: 'any', offset: 'any', bytes: 'bytes' },
  'restore-commit': { type: 'any', id: 'any', length: 'any' },
};

const COMPARISON: OptionRules<Comparison & { readonly target: 'lease' }> = {
  key: 'bytes',
  end: 'bytes?',
  target: 'any',
  operator: 'any',
  operand: 'any',
  wideOperand: 'string?',
};

/** The fields of a request for a watch. `checkKeyWatch` checks the numbers. */
export const KEY_WATCH: OptionRules<KeyWatchRequest> = {
  key: 'bytes',
  end: 'bytes?',
  revision: 'any',
  previous: 'boolean?',
  progressMs: 'any',
};

/** Throws HS-2406 for a field that is unknown or of the wrong kind. `checkStoreRequest` checks the type. */
export function checkRequestFields(request: StoreRequest): void {
  if (!Object.hasOwn(FIELDS, request.type)) return;
  checkOptions(`A ${request.type} request`, request, FIELDS[request.type]);
  // An `expected` that is undefined is the condition that the key does not exist.
  if ('expected' in request) checkOptions(`A ${request.type} request`, { expected: null }, {});
  if (request.type !== 'txn') return;
  for (const comparison of request.compare) checkOptions('A condition', comparison, COMPARISON);
  for (const branch of [request.success, request.failure]) for (const one of branch) checkRequestFields(one);
}
