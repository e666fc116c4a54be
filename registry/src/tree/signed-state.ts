import { codes, fixedClock, fromUtf8, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import type { RegistryInfo } from '@hypersync/manifest';
import { memoryMetadataStore, openTrustedCatalog, type TrustedCatalog } from '@hypersync/trust';
import { join } from 'node:path';
import { readFileOf } from './tree-files.ts';

/**
 * Verifies a tree's TUF metadata from its own first root. The server has no trust anchor, so this proves integrity but
 * not authenticity; clients check that with their own anchor.
 * @param clock Null to accept expired metadata. Clients reject it anyway, and a stopped server would hide the reason.
 */
export async function openSignedState(
  directory: string,
  info: RegistryInfo,
  clock: Clock | null,
): Promise<TrustedCatalog> {
  const root = await readFileOf(directory, 'tuf/metadata/1.root.json', LIMITS.tufRootBytes);
  if (root === null) {
    throw new HyperSyncError(
      codes.treeRejected,
      `${join(directory, 'tuf/metadata/1.root.json')} is missing: the tree was never signed.`,
    );
  }
  return openTrustedCatalog({
    anchor: { vendor: info.vendor, root: fromUtf8(root), registry: info.origin, floor: 0 },
    source: { fetch: (path, maxBytes) => readFileOf(directory, `tuf/${path}`, maxBytes) },
    store: memoryMetadataStore(),
    clock: clock ?? fixedClock(0),
  });
}
