/** @file Refuses a backup that only a cluster at feature version 3 can take, before anything is uploaded. */
import { codes, formatSize, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { NodeReport, SnapshotEntry, SnapshotHead } from '@hypersync/host';
import { hasFeature, RAISE_FEATURE_VERSION, VERSION_2_LIMITS } from '@hypersync/kv-model';

/** Finds the first thing in a backup that is beyond the limits of feature version 2. */
export class VersionFit {
  #found: string | null = null;
  readonly #keysByLease = new Map<number, number>();

  add({ key, values, lease }: SnapshotEntry): void {
    if (this.#found !== null) return;
    const size = values.at(-1)?.length ?? 0;
    if (size > VERSION_2_LIMITS.requestBytes)
      this.#found = `a value of ${formatSize(size)} under the key ${JSON.stringify(key.slice(0, 200))}`;
    if (lease === 0) return;
    const keys = (this.#keysByLease.get(lease) ?? 0) + 1;
    this.#keysByLease.set(lease, keys);
    if (keys > LIMITS.deleteKeys) this.#found ??= `more than ${LIMITS.deleteKeys} keys with lease ${lease}`;
  }

  /** @throws HS-1008 if the cluster is below the feature version that an atomic restore of the file needs. */
  async check(client: Client, file: string, head: SnapshotHead, exact: boolean): Promise<void> {
    const found = this.#found ?? this.#findLongLease(head, exact);
    if (found === null) return;
    const { featureVersion = 1 } = (await client.status()) as Pick<NodeReport, 'featureVersion'>;
    // At version 1 the keys are written one by one, without their leases.
    if (!hasFeature(featureVersion, 'revisionedStore') || hasFeature(featureVersion, 'etcdLimits')) return;
    throw new HyperSyncError(
      codes.limitExceeded,
      `${file} has ${found}, which needs feature version 3. Nothing was restored.`,
      { hint: RAISE_FEATURE_VERSION },
    );
  }

  #findLongLease({ leases = {} }: SnapshotHead, exact: boolean): string | null {
    for (const [id, ttlSeconds] of Object.entries(leases))
      if (ttlSeconds > VERSION_2_LIMITS.leaseSeconds && (exact || this.#keysByLease.has(Number(id))))
        return `lease ${id} with a TTL of ${ttlSeconds} s`;
    return null;
  }
}
