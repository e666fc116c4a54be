import { readdirSync } from 'node:fs';
import type { NodeConfiguration } from '@hypersync/manifest';
import type { Context } from './context.ts';

/** Returns a node's data directory. */
export function dataDirOf({ root }: Context, { dataDir, nodeId }: NodeConfiguration): string {
  return dataDir ?? `${root}/nodes/${nodeId}`;
}

/** Whether the node has been part of a cluster. A failed first start leaves an empty directory. */
export function hasEpochs(dataDir: string): boolean {
  try {
    return readdirSync(`${dataDir}/epochs`).length > 0;
  } catch {
    return false;
  }
}
