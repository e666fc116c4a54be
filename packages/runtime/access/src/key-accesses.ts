/** @file Derives what a request has done to which keys, for the audit log. */
import type { KeyRange, KeyRequest, KeyResult, StoreRequest, StoreResponse } from '@hypersync/kv-model';
import type { Action } from './actions.ts';

export type KeyOperation = 'read' | 'watch' | 'put' | 'delete';

/** One thing that a client did. The keys of a revoked lease are known only to the store. */
export type KeyAccess =
  | { readonly operation: KeyOperation; readonly keys: KeyRange | string; readonly lease?: number }
  | { readonly operation: 'revoke'; readonly lease: number };

/** The revision of a request that succeeded, if it is known, or the error of one that may have taken effect. */
export type AccessOutcome = { readonly revision: number | null } | { readonly code: string };

const OPERATIONS_BY_ACTION: Partial<Record<Action, KeyOperation>> = {
  'keys:read': 'read',
  'keys:watch': 'watch',
  'keys:write': 'put',
  'keys:delete': 'delete',
};

/** Returns the accesses that amount to using these permissions. */
export function accessesFor(
  permissions: readonly { readonly action: Action; readonly keys?: KeyRange | string }[],
): readonly KeyAccess[] {
  const accesses: KeyAccess[] = [];
  for (const { action, keys } of permissions) {
    const operation = OPERATIONS_BY_ACTION[action];
    if (operation !== undefined && keys !== undefined) accesses.push({ operation, keys });
  }
  return accesses;
}

/** Returns what a request did. Without a response, it returns all that the request could have done. */
export function accessesOf(request: StoreRequest, response?: StoreResponse): readonly KeyAccess[] {
  switch (request.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return keyAccessesOf(request, response as KeyResult | undefined);
    case 'revoke':
      return [{ operation: 'revoke', lease: request.lease }];
    case 'lease':
      return response?.type === 'lease' ? response.keys.map((key) => ({ operation: 'read', keys: { key } })) : [];
    case 'grant':
    case 'keep-alive':
    case 'leases':
    case 'compact':
    case 'skip-revisions':
    case 'restore-begin':
    case 'restore-chunk':
    case 'restore-commit':
      return [];
  }
}

function keyAccessesOf(request: KeyRequest, response: KeyResult | undefined): readonly KeyAccess[] {
  if (request.type === 'range') return [{ operation: 'read', keys: request }];
  if (request.type !== 'txn') {
    const keys = request.type === 'put' ? { key: request.key } : request;
    const lease = request.type === 'put' && typeof request.lease === 'number' ? request.lease : 0;
    const change: KeyAccess = lease === 0 ? { operation: request.type, keys } : { operation: 'put', keys, lease };
    return request.previous === true ? [{ operation: 'read', keys }, change] : [change];
  }
  const { compare, success, failure } = request;
  const result = response?.type === 'txn' ? response : undefined;
  const taken = result?.succeeded === true ? success : failure;
  const branch = result === undefined ? [...success, ...failure] : taken;
  return [
    ...compare.map((keys): KeyAccess => ({ operation: 'read', keys })),
    ...branch.flatMap((one, i) => keyAccessesOf(one, result?.results[i])),
  ];
}
