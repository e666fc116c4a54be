import { isStoreQuery, type StoreRequest } from '../store/model.ts';
import type { Role } from '../tls/identity.ts';

/** Returns the role that a store request needs. Whatever discards, holds or replaces history needs `admin`. */
export function roleFor(request: StoreRequest): Role {
  if (isStoreQuery(request)) return 'read';
  const isAdministrative =
    request.type === 'compact' ||
    request.type.startsWith('restore-') ||
    (request.type === 'grant' && request.holdsHistory === true);
  return isAdministrative ? 'admin' : 'write';
}
