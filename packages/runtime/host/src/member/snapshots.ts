import type { Install } from '@hypersync/interface';

/** How a member saves the application state for its mechanism, and takes over the state of another member. */
export interface Snapshots {
  /**
   * Called before the effects of each step are carried out, with the snapshot that they install. If it returns a
   * promise, the mechanism waits for it as it would for a slow disk.
   */
  prepare(install: Install | null, signal: AbortSignal): Promise<void> | null;
  install(install: Install): void;
  /** Whether the state already includes this log entry, because it was loaded from a later snapshot. */
  includes(index: number): boolean;
  /** Whether `applied` will take a checkpoint if it is called with this entry. */
  isCheckpointDue(value: Uint8Array, writes: number): boolean;
  /** Called after each log entry has been applied, with the number of writes in it. */
  applied(index: number, value: Uint8Array, writes: number): void;
}
