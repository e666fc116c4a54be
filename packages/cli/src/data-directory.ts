import { readdirSync } from 'node:fs';
import type { NodeConfiguration } from '@hypersync/manifest';
import type { Context } from './context.ts';

/** Where a node keeps what it has promised and decided. */
export function dataDirOf({ root }: Context, { dataDir, nodeId }: NodeConfiguration): string {
  return dataDir ?? `${root}/nodes/${nodeId}`;
}

/** Whether the node was in a cluster; one that failed to start leaves an empty folder. */
export function hasEpochs(dataDir: string): boolean {
  try {
    return readdirSync(`${dataDir}/epochs`).length > 0;
  } catch {
    return false;
  }
}
