/** @file Compares a store with what release 0.5.0 computes from the same logs, including revisions and leases. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Release } from '../releases.ts';
import type { Cluster } from './cluster.ts';

/** Returns the path of the file that has the hash of each of a release's stored clusters, by name. */
export function stateHashesPath({ version }: Release): string {
  return join(import.meta.dirname, '../fixtures', version, 'state-hashes.json');
}

/** Hashes every key of a member's store, with its value, revisions and lease. */
export async function stateHashOf(cluster: Cluster, id: string): Promise<string> {
  const { entries } = await (await cluster.client([id])).kv.list({ prefix: '' });
  const hash = createHash('sha256');
  for (const { key, value, version, createRevision, modRevision, lease } of entries)
    hash
      .update(JSON.stringify([key.text(), value.bytes.length, version, createRevision, modRevision, lease]))
      .update(value.bytes);
  return hash.digest('hex');
}
