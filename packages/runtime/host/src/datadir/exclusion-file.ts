/** @file The `excluded` file of a data directory, which keeps a node out of service across restarts. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { count, decode, encode, oneOf, record } from '@hypersync/base/shape';
import { writeDurably } from '@hypersync/storage';
import { MISSING, readExpendable } from './guarded-file.ts';

export interface StoredExclusion {
  /**
   * A node is `superseded` if its cluster was founded under the names of an older one. It is `outdated` if it has lost
   * data, and does not rejoin because it may have writes that no other member has. It is `refused` if it was
   * removed while it was away.
   */
  readonly kind: 'removed' | 'refused' | 'superseded' | 'outdated';
  /** It ends when the node enters a later epoch than this. */
  readonly epoch: number;
}

const FILE = 'excluded';
const isExclusion = record<StoredExclusion>({
  kind: oneOf('removed', 'refused', 'superseded', 'outdated'),
  epoch: count,
});

/** What a damaged file stands for. */
const REMOVED_IN_UNKNOWN_EPOCH: StoredExclusion = { kind: 'refused', epoch: Number.MAX_SAFE_INTEGER };

export async function readExclusion(dataDir: string): Promise<StoredExclusion | null> {
  const bytes = await readExpendable(join(dataDir, FILE), 256);
  if (bytes === MISSING) return null;
  return (typeof bytes === 'string' ? null : decode(bytes, isExclusion)) ?? REMOVED_IN_UNKNOWN_EPOCH;
}

export function writeExclusion(dataDir: string, exclusion: StoredExclusion | null): Promise<void> {
  const path = join(dataDir, FILE);
  return exclusion === null ? rm(path, { force: true }) : writeDurably(path, encode(exclusion));
}
