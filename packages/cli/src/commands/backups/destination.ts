import type { HyperSyncError } from '@hypersync/base';
import type { Backup, Series } from './backup.ts';

/** A folder or a bucket with backups. A backup is listed only once it is complete. */
export interface Destination {
  readonly location: string;
  /** Makes it ready for backups, and proves that it can be written. */
  prepare(): Promise<void>;
  /** Lists the backups of one series, or all. */
  list(series?: Series): Promise<readonly Backup[]>;
  /** Removes what interrupted runs have left in a series, and returns the local file for its next backup. */
  begin(series: Series): Promise<string>;
  /** Stores the verified file that `begin` has named. */
  store(file: string, backup: Backup): Promise<void>;
  /** Calls `use` with a local file that holds the backup. */
  withFile<T>(backup: Backup, use: (file: string) => Promise<T>): Promise<T>;
  /** Whether a backup has failed because this destination is full. */
  isFull(error: HyperSyncError): boolean;
  /** Returns how many more bytes it takes; infinite if it cannot tell. */
  room(): Promise<number>;
  /** Whether it keeps the bytes of a backup after its removal, as a bucket with versioning does. */
  keepsRemoved(backup: Backup): Promise<boolean>;
  /** @throws An error that `isLocked` recognizes, if a lock protects the backup. It then stays complete. */
  remove(backup: Backup): Promise<void>;
}
