import type { KeyRecord } from '../keyring.ts';
import type { SeenMetadata } from './seen-metadata.ts';

/** What a recovery has to sign. */
export interface RecoveryPlan {
  /** The verified metadata that has survived. */
  readonly seen: readonly SeenMetadata[];
  /** The workspace's key list, completed with the published keys. */
  readonly records: readonly KeyRecord[];
  /** The entries of `records` that need a successor. */
  readonly lost: readonly KeyRecord[];
  /** How many numbers to leave unused, or null if the workspace has the newest tree. */
  readonly skip: number | null;
  readonly token: string | undefined;
  readonly allowWeakerEvidence: boolean;
}
