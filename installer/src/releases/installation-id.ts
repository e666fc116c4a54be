import { isHyperSyncError, systemRandom, toHex, toUtf8 } from '@hypersync/base';
import type { MetadataStore } from '@hypersync/trust';

const FILE = 'rollout-id.json';

/**
 * Returns the random ID that decides when a rollout reaches a host without a license, and creates the ID on first use.
 * The ID never leaves the host. The result is null if there is no ID and this user cannot write one.
 */
export async function installationId(
  store: MetadataStore,
): Promise<{ readonly id: string; readonly isNew: boolean } | null> {
  const known = /^"([0-9a-f]{32})"$/.exec(Buffer.from((await store.read(FILE)) ?? []).toString())?.[1];
  if (known !== undefined) return { id: known, isNew: false };
  const id = toHex(systemRandom.bytes(16));
  try {
    await store.write(FILE, toUtf8(JSON.stringify(id)));
    return { id, isNew: true };
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
