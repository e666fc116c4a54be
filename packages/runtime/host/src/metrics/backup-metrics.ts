import { single, type Family } from './family.ts';

/** The state of the scheduled backups on a node's host. Another process takes them. */
export interface BackupFacts {
  /** Null if the schedule is off. */
  readonly intervalSeconds: number | null;
  /** The last verified backup, with its time in ms since 1970. */
  readonly last: { readonly at: number } | null;
  /** Null unless the last attempt has failed. */
  readonly failure: object | null;
}

/**
 * Returns the metrics of scheduled backups. The families have no samples on a host that has never attempted a backup.
 */
export function backupMetrics(facts: BackupFacts | null): readonly Family[] {
  return [
    single(
      'gauge',
      'hypersync_backup_last_success_timestamp_seconds',
      'Time of the last verified scheduled backup of this member, or 0 if its destination has none.',
      facts && (facts.last?.at ?? 0) / 1000,
    ),
    single(
      'gauge',
      'hypersync_backup_interval_seconds',
      'Time between two scheduled backups. It is absent if the schedule is off.',
      facts?.intervalSeconds ?? null,
    ),
    single(
      'gauge',
      'hypersync_backup_failing',
      'Whether the last attempt at a scheduled backup has failed.',
      facts && facts.failure !== null,
    ),
  ];
}
