/** @file Lease renewals. */
import { randomInt } from 'node:crypto';
import type { EtcdCalls } from './etcd-client.ts';
import { forEachIndex, type Workload } from './workload.ts';

export const LEASES = 1000;
export const RENEWALS_IN_FLIGHT = 64;
/** The TTL of every lease, which is long enough that no lease expires during a run. */
export const TTL_SECONDS = 3600;

/** Returns a random lease ID that is small enough for the following IDs to be safe integers too. */
export const randomLeaseId = (): number => randomInt(1, 2 ** 47);

/** Creates a workload in which each operation renews the lease that has waited longest. */
export async function renewals(client: EtcdCalls): Promise<Workload> {
  const first = randomLeaseId();
  await forEachIndex(LEASES, RENEWALS_IN_FLIGHT, (index) => client.grant(first + index, TTL_SECONDS));
  const waiting = Array.from({ length: LEASES }, (_, index) => first + index);
  const renew = async (): Promise<void> => {
    const lease = waiting.shift()!;
    const ttl = await client.renew(lease);
    if (ttl !== TTL_SECONDS) throw new Error(`Lease ${lease} was renewed for ${ttl} s instead of ${TTL_SECONDS} s.`);
    waiting.push(lease);
  };
  return {
    async run(timer) {
      await Promise.all(Array.from({ length: RENEWALS_IN_FLIGHT }, () => timer.repeat(renew)));
      return 0;
    },
    finish: () => forEachIndex(LEASES, RENEWALS_IN_FLIGHT, (index) => client.revoke(first + index)),
  };
}
