/** @file The `excluded` file of a data directory, which keeps a node out of service across restarts. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { count, decode, encode, nullable, oneOf, optional, record, textUpTo } from '@hypersync/base/shape';
import type { Expulsion } from '@hypersync/network';
import { writeDurably } from '@hypersync/storage';
import { readExpendable } from './guarded-file.ts';

/** Why a node is out of service. */
export interface StoredExclusion {
  /**
   * - `removed`: the node has seen the epoch that removed it.
   * - `refused`: the node was removed while it was away, and has learned that from the peers' refusals.
   * - `superseded`: its cluster was founded under the names of an older cluster.
   * - `outdated`: the node has lost data, and does not rejoin because it may have writes that no other member has.
   */
  readonly kind: 'removed' | 'refused' | 'superseded' | 'outdated';
  /** The exclusion ends when the node enters a later epoch than this. */
  readonly epoch: number;
  /** Present if a conviction is the reason for the removal. */
  readonly expulsion?: Expulsion;
}

const FILE = 'excluded';
const isExclusion = record<StoredExclusion>({
  kind: oneOf('removed', 'refused', 'superseded', 'outdated'),
  epoch: count,
  expulsion: optional(record<Expulsion>({ offence: textUpTo(64), epoch: count, requiredStake: nullable(count) })),
});

/**
 * What the node assumes if the file is damaged. The file's existence proves an exclusion, but its reason and epoch are
 * lost. No epoch ends this exclusion, so damage never puts a removed node back into service. Its kind is not `removed`,
 * because that kind would let `wipe` destroy the data without `--force`.
 */
const EXCLUSION_AFTER_DAMAGE: StoredExclusion = { kind: 'refused', epoch: Number.MAX_SAFE_INTEGER };

/** Reads why the node is out of service. Returns null if it is not. */
export async function readExclusion(dataDir: string): Promise<StoredExclusion | null> {
  const stored = await readExpendable(join(dataDir, FILE), 256);
  if (stored.kind === 'missing') return null;
  return (stored.kind === 'intact' ? decode(stored.content, isExclusion) : null) ?? EXCLUSION_AFTER_DAMAGE;
}

/** Stores why the node is out of service. Null deletes the file. */
export function writeExclusion(dataDir: string, exclusion: StoredExclusion | null): Promise<void> {
  const path = join(dataDir, FILE);
  return exclusion === null ? rm(path, { force: true }) : writeDurably(path, encode(exclusion));
}
