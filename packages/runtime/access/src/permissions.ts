/** @file Derives the permissions that a request needs. The permission that needs the highest role comes first. */
import { mayRemove, type KeyRange, type KeyRequest, type StoreRequest, type TxnRequest } from '@hypersync/kv-model';
import { isKeyAction, isPersonalAction, type Action } from './actions.ts';
import type { Permission } from './decision-point.ts';

/** The range of all keys. */
export const ALL_KEYS: KeyRange = { key: new Uint8Array(), end: new Uint8Array() };

/**
 * The actions on data that each action implies. A client needs both, so that it cannot get around a rule about the
 * data.
 */
const IMPLIED: Partial<Record<Action, readonly Action[]>> = {
  'keys:watch': ['keys:read'],
  'backup:read': ['keys:read'],
  'backup:restore': ['keys:write', 'keys:delete'],
  'data-keys:backup': ['personal-data:read'],
  'data-keys:restore': ['personal-data:write', 'personal-data:erase'],
};

/** Returns the permissions for an action and for those that it implies. */
export function permissionsFor(action: Action, keys: KeyRange | string = ALL_KEYS): readonly Permission[] {
  return [action, ...(IMPLIED[action] ?? [])].map((one) => {
    if (isKeyAction(one)) return { action: one, keys };
    // The data keys open the personal data of every tenant and purpose.
    return one !== action && isPersonalAction(one) ? { action: one, personal: {} } : { action: one };
  });
}

/** A value without a key can encode a write to any key, or be a command whose result reveals any state. */
const UNKEYED = (['keys:write', 'keys:delete', 'keys:read'] as const).flatMap((action) => permissionsFor(action));

/**
 * Returns the permissions for a value without a key. If the value encodes a write, `written` is the key that it writes.
 */
export function permissionsForValue(written: string | undefined): readonly Permission[] {
  return written === undefined ? UNKEYED : [...UNKEYED, { action: 'keys:write', keys: written }];
}

/** Returns the permissions for a proposal. A comparison reveals the value of its key. */
export function permissionsForProposal(
  key: string | undefined,
  deletes: boolean,
  compares: boolean,
): readonly Permission[] {
  if (key === undefined) return UNKEYED;
  const change: Permission = { action: deletes ? 'keys:delete' : 'keys:write', keys: key };
  return compares ? [change, { action: 'keys:read', keys: key }] : [change];
}

/** Returns the permissions for an encoded mutation of a replicated data type. */
export function permissionsForMutation(key: string, mutation: Uint8Array): readonly Permission[] {
  const write: Permission = { action: 'keys:write', keys: key };
  return mayRemove(mutation) ? [write, { action: 'keys:delete', keys: key }] : [write];
}

/** An action on the keys that are attached to a lease. Only the store knows which keys these are. */
export interface LeaseAccess {
  readonly action: Action;
  readonly lease: number;
}

/** What a store request needs: permissions on keys, and actions on the keys of leases. */
export interface StoreAccess {
  readonly permissions: readonly Permission[];
  readonly leases: readonly LeaseAccess[];
}

/** Returns what a store request needs. A transaction needs its comparisons and both branches, whichever would run. */
export function accessFor(request: StoreRequest): StoreAccess {
  switch (request.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return accessToKeys(request);
    case 'grant':
      return only(request.holdsHistory === true ? 'backup:read' : 'leases:write');
    case 'keep-alive':
      return only('leases:write', { action: 'keys:write', lease: request.lease });
    case 'revoke':
      return only('leases:write', { action: 'keys:delete', lease: request.lease });
    case 'lease':
    case 'leases':
      return only('leases:read');
    case 'compact':
      return only('history:compact');
    case 'skip-revisions':
      return { permissions: [{ action: 'cluster:write' }, { action: 'keys:write' }], leases: [] };
    case 'restore-begin':
    case 'restore-chunk':
    case 'restore-commit':
      return only('backup:restore');
  }
}

function only(action: Action, ...leases: readonly LeaseAccess[]): StoreAccess {
  return { permissions: permissionsFor(action), leases };
}

function accessToKeys(root: KeyRequest): StoreAccess {
  const permissions: Permission[] = [];
  const leases: LeaseAccess[] = [];
  const pending = [root];
  for (const request of pending) {
    if (request.type === 'txn') {
      for (const keys of request.compare) permissions.push({ action: 'keys:read', keys });
      for (const branch of [request.success, request.failure]) for (const one of branch) pending.push(one);
      continue;
    }
    const keys = request.type === 'put' ? { key: request.key } : request;
    if (request.type === 'put') permissions.push({ action: 'keys:write', keys });
    if (request.type === 'delete') permissions.push({ action: 'keys:delete', keys });
    if (revealsKeys(request)) permissions.push({ action: 'keys:read', keys });
    const lease = request.type === 'put' && typeof request.lease === 'number' ? request.lease : 0;
    if (lease === 0) continue;
    // The end of the lease will delete the key.
    permissions.push({ action: 'keys:delete', keys });
    // Attaching a key needs the right to the lease's other keys. The holder might not be allowed to renew a lease with
    // this key, and would then lose all of them.
    if (!leases.some((one) => one.lease === lease)) leases.push({ action: 'keys:delete', lease });
  }
  const onlyReads = permissions.length > 0 && permissions.every(({ action }) => action === 'keys:read');
  if (root.type === 'txn' && !onlyReads) permissions.unshift({ action: 'keys:write' });
  return { permissions, leases };
}

/** A put that keeps the value or the lease fails if the key does not exist, and so works as a comparison. */
function revealsKeys(request: Exclude<KeyRequest, TxnRequest>): boolean {
  if (request.type === 'range' || request.previous === true) return true;
  return request.type === 'put' && (request.value === undefined || request.lease === 'keep');
}
