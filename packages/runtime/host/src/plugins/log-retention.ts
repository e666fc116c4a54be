import type { MechanismInit } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import { configProblems } from './config.ts';
import { replicationLimits } from '../primitives/replication-limits.ts';

/** The default `maxSnapshotBytes` of the mechanisms that have this setting. */
export const DEFAULT_SNAPSHOT_BYTES = 256 * 1024 * 1024;

/**
 * Lowers this member's `maxSnapshotBytes` to its memory budget, if the mechanism has that setting. Use it only with
 * checkpoints. A snapshot is then a small descriptor, and the setting only limits the log that is kept for a member
 * that fetches one. If that log is gone, the member fetches what a later checkpoint has added.
 */
export async function limitLogRetention(
  init: MechanismInit,
  realm: Realm,
  maxSnapshotBytes = replicationLimits().retainedLogBytes,
): Promise<MechanismInit> {
  if (maxSnapshotBytes >= Number(init.config['maxSnapshotBytes'] ?? DEFAULT_SNAPSHOT_BYTES)) return init;
  const config = { ...init.config, maxSnapshotBytes };
  const problems = await configProblems(realm, config, init.members.length);
  return problems.length === 0 ? { ...init, config } : init;
}
