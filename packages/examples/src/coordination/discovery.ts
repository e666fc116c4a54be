import { errorCodes, isHyperSyncError, type Client, type Lease } from '@hypersync/client';

/** Lists an instance of a service until its lease is revoked, or for 30 seconds after its process has died. */
export async function register(client: Client, service: string, instance: string, address: string): Promise<Lease> {
  const lease = await client.leases.grant(30);
  await client.kv.put(`services/${service}/${instance}`, address, { lease });
  return lease;
}

/**
 * Yields the addresses of a service, now and after each change. The generator waits through an outage of any length,
 * and reports the outage to `onOutage`.
 */
export async function* discover(
  client: Client,
  service: string,
  onOutage?: (error: Error) => void,
): AsyncGenerator<string[], void> {
  const patient = { timeoutMs: Infinity, onOutage };
  const keys = { prefix: `services/${service}/` };
  for (;;) {
    const { entries, revision } = await client.kv.list(keys, patient);
    const addresses = new Map(entries.map(({ key, value }) => [key.text(), value.text()]));
    yield [...addresses.values()];
    try {
      for await (const { changes } of client.kv.watch(keys, { ...patient, revision: revision + 1 })) {
        for (const { type, entry } of changes) {
          if (type === 'put') addresses.set(entry.key.text(), entry.value.text());
          else addresses.delete(entry.key.text());
        }
        if (changes.length > 0) yield [...addresses.values()];
      }
      return;
    } catch (error) {
      // After a compaction, a restore or a rebuild of the cluster, start again from a new listing.
      if (!isHyperSyncError(error)) throw error;
      if (error.code !== errorCodes.revisionCompacted && error.code !== errorCodes.futureRevision) throw error;
    }
  }
}
