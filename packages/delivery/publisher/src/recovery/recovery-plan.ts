import type { KeyRecord } from '../keyring.ts';
import type { SeenMetadata } from './seen-metadata.ts';

/** What a recovery has to sign. */
export interface RecoveryPlan {
  readonly seen: readonly SeenMetadata[];
  /** The key list with the published keys, and those of them that need a successor. */
  readonly records: readonly KeyRecord[];
  readonly lost: readonly KeyRecord[];
  /** How many numbers to leave unused, or 0 if the workspace has the newest tree. */
  readonly skip: number;
  readonly token: string | undefined;
  readonly allowWeakerEvidence: boolean;
}
