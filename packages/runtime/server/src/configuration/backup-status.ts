import { isHyperSyncError, LIMITS, readUserFile } from '@hypersync/base';
import { count, decode, flag, nullable, record, text } from '@hypersync/base/shape';

interface LastBackup {
  /** When it was taken, in ms since 1970. */
  readonly at: number;
  readonly cluster: string;
  /** Whether the backup has personal values whose data keys have not been saved since. */
  readonly lacksDataKeys: boolean;
}

interface Failure {
  readonly code: string;
  readonly message: string;
}

/** What `hypersync backups` records for `hypersync status` and for the node's metrics. */
export interface BackupStatus {
  readonly destination: string;
  /** Null if the schedule is off. */
  readonly intervalSeconds: number | null;
  /** The last verified backup at this destination. */
  readonly last: LastBackup | null;
  /** Null unless the last attempt has failed. */
  readonly failure: Failure | null;
}

const isTime = (value: unknown): value is number => count(value) && !Number.isNaN(new Date(value).getTime());
const isStatus = record<BackupStatus>({
  destination: text,
  intervalSeconds: nullable(count),
  last: nullable(record<LastBackup>({ at: isTime, cluster: text, lacksDataKeys: flag })),
  failure: nullable(record<Failure>({ code: text, message: text })),
});

/** Returns null if the file is missing, unreadable or damaged. The next scheduled run then writes it again. */
export function readBackupStatus(file: string): BackupStatus | null {
  try {
    return decode(readUserFile(file, LIMITS.configBytes), isStatus);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
