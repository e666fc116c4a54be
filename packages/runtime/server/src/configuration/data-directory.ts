import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import type { NodeConfiguration } from '@hypersync/settings';

/** Returns the directory that holds the default data directories of an installation. */
export const nodesDirOf = (root: string | null): string => `${root}/nodes`;

/** Returns a node's data directory. */
export function dataDirOf(root: string | null, { dataDir, nodeId }: NodeConfiguration): string {
  return dataDir ?? `${nodesDirOf(root)}/${nodeId}`;
}

/** Whether the node has been part of a cluster. A failed first start leaves an empty directory. */
export function hasEpochs(dataDir: string): boolean {
  try {
    return readdirSync(`${dataDir}/epochs`).length > 0;
  } catch {
    return false;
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
