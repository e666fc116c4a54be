import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { unlessMissing } from '@hypersync/base/system-error';
import type { NodeConfiguration } from '@hypersync/settings';

/** Returns the directory that holds the default data directories of an installation. */
export const nodesDirOf = (root: string | null): string => `${root}/nodes`;

/** Returns a node's data directory. */
export function dataDirOf(root: string | null, { dataDir, nodeId }: NodeConfiguration): string {
  return dataDir ?? `${nodesDirOf(root)}/${nodeId}`;
}

/**
 * Whether the node has been part of a cluster. A failed first start leaves an empty directory, which does not count.
 * @throws HS-1004 if the directory exists but cannot be read.
 */
export function hasEpochs(dataDir: string): boolean {
  const path = join(dataDir, 'epochs');
  try {
    return (unlessMissing(() => readdirSync(path)) ?? []).length > 0;
  } catch (cause) {
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${(cause as Error).message}.`, { cause });
  }
}

/** Replaces a small file in the data directory atomically and durably. */
export function writeDurably(dataDir: string, name: string, text: string): void {
  const path = join(dataDir, name);
  try {
    replaceFileSync(path, text);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
