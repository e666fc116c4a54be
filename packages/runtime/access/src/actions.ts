import type { Role } from './roles.ts';

/** Everything that a client can be allowed to do, with the lowest role that may do it under the default policy. */
export const ACTIONS = {
  'keys:read': 'read',
  'keys:watch': 'read',
  'keys:write': 'write',
  'keys:delete': 'write',
  'leases:read': 'read',
  'leases:write': 'write',
  'history:compact': 'admin',
  'backup:read': 'admin',
  'backup:restore': 'admin',
  'cluster:read': 'read',
  'cluster:write': 'write',
  'cluster:admin': 'admin',
  'access:admin': 'admin',
  'metrics:read': 'read',
  'personal-data:read': 'read',
  'personal-data:write': 'write',
  'personal-data:erase': 'admin',
  'data-keys:backup': 'admin',
  'data-keys:restore': 'admin',
} as const satisfies Record<string, Role>;

/** The name of an action, such as `keys:read`. */
export type Action = keyof typeof ACTIONS;

/** Whether an action is allowed or denied per key. */
export function isKeyAction(action: string): boolean {
  return action.startsWith('keys:');
}

/** Whether an action is allowed or denied per tenant and purpose. */
export function isPersonalAction(action: string): boolean {
  return action.startsWith('personal-data:');
}
