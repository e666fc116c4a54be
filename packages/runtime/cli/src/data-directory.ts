import { closeSync, fsyncSync, mkdirSync, openSync, readdirSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite } from '@hypersync/base';
import type { NodeConfiguration } from '@hypersync/settings';
import type { Context } from './context.ts';

/** Returns the directory that holds the default data directories of an installation. */
export const nodesDirOf = ({ root }: Context): string => `${root}/nodes`;

/** Returns a node's data directory. */
export function dataDirOf(context: Context, { dataDir, nodeId }: NodeConfiguration): string {
  return dataDir ?? `${nodesDirOf(context)}/${nodeId}`;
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
    mkdirSync(dataDir, { recursive: true });
    const file = openSync(`${path}.new`, 'w', 0o644);
    writeSync(file, text);
    fsyncSync(file);
    closeSync(file);
    renameSync(`${path}.new`, path);
    const folder = openSync(dataDir, 'r');
    fsyncSync(folder);
    closeSync(folder);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
