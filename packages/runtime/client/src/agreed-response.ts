/** @file Compares the store responses of several nodes, of which some may be Byzantine. */
import { createHash } from 'node:crypto';
import type { StoreResponse } from '@hypersync/kv-model';

/** The fields in which correct nodes may differ when they answer a query, because they answer at different times. */
const TIME_DEPENDENT = new Set(['revision', 'remainingSeconds']);

/** Returns a text that is equal for responses that correct nodes may give to one request. */
export function fingerprintOf(response: object, isQuery: boolean): string {
  const json = JSON.stringify(response, (name, value: unknown) => {
    if (isQuery && TIME_DEPENDENT.has(name)) return undefined;
    return value instanceof Uint8Array ? createHash('sha256').update(value).digest('base64') : value;
  });
  return createHash('sha256').update(json).digest('base64');
}

/**
 * Combines matching responses by taking the lowest revision and remaining TTLs. A faulty node can therefore neither
 * make a watch that starts at the revision skip changes, nor make a lease seem to last longer.
 */
export function lowestOf(responses: readonly StoreResponse[]): StoreResponse {
  return responses.reduce((one, other): StoreResponse => {
    const revision = Math.min(one.revision, other.revision);
    // The agreed entries prove that the store has reached their revisions.
    if (one.type === 'range')
      return { ...one, revision: one.entries.reduce((most, entry) => Math.max(most, entry.modRevision), revision) };
    if (one.type === 'lease' && other.type === 'lease')
      return { ...one, revision, remainingSeconds: Math.min(one.remainingSeconds, other.remainingSeconds) };
    if (one.type !== 'leases' || other.type !== 'leases') return { ...one, revision };
    const leases = one.leases.map((lease, i) =>
      lease.remainingSeconds <= other.leases[i]!.remainingSeconds ? lease : other.leases[i]!,
    );
    return { ...one, revision, leases };
  });
}
