/** @file Authorizes a client's claims. A verdict reveals as much as a read, so a claim needs the same permissions. */
import { permissionsFor, type AccessGuard, type ClientIdentity, type Permission } from '@hypersync/access';
import { codes, HyperSyncError } from '@hypersync/base';
import { decodeClaims, keyRangeOf, type Claim, type Verdict } from '@hypersync/kv-model/claims';
import type { ClientHandler, EpochHandler } from './handler.ts';

/** The decision stream has the writes to all keys, and the events of the node. */
export const DECISIONS: readonly Permission[] = [...permissionsFor('keys:watch'), ...permissionsFor('cluster:read')];

export function epochsOf({ epochs }: ClientHandler): EpochHandler {
  if (epochs !== undefined) return epochs;
  throw new HyperSyncError(codes.unsupportedOperation, 'This service does not describe its epochs.');
}

/** @throws HS-2207 if the claims are malformed, or are those of another client. */
export function serveClaims(
  bytes: Uint8Array,
  { handler, client, guard }: { handler: ClientHandler; client: ClientIdentity; guard: AccessGuard },
): Promise<readonly Verdict[]> {
  const decoded = decodeClaims(bytes);
  if (decoded?.client !== client.name)
    throw new HyperSyncError(codes.protocolViolation, "The claims are malformed, or are not this client's.");
  for (const claim of decoded.claims) guard.require(permissionsOf(claim));
  return epochsOf(handler).confirm(Uint8Array.from(bytes), decoded.claims.length, guard.leaseReader);
}

function permissionsOf(claim: Claim): readonly Permission[] {
  switch (claim.kind) {
    case 'write':
      // The session is bound to the client, which could get the same outcome with a retry.
      return [];
    case 'values':
      return [{ action: 'keys:read', keys: claim.key }];
    case 'range':
      return permissionsFor('keys:read', keyRangeOf(claim));
    case 'leases':
      // The members look only at the leases that the client may see.
      return permissionsFor('leases:read');
    case 'changes':
      return permissionsFor('keys:watch', keyRangeOf(claim));
    case 'decision':
      return DECISIONS;
  }
}
