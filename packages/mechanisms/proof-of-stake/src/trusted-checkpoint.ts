import type { Config } from './config.ts';

/**
 * A weak subjectivity checkpoint. Exited validators can sign an alternative history at no cost, and a node that was
 * offline cannot distinguish it from the real one. So the operator gives such a node one finalized checkpoint, and the
 * node finalizes only chains that contain it.
 */
export interface TrustedCheckpoint {
  readonly epoch: number;
  /** The block's root, in hex. */
  readonly key: string;
  /** The staking epoch's first slot. The block is the last one at or before it. */
  readonly slot: number;
}

/**
 * The state of the trusted checkpoint: `none` is configured, it is `awaited` in the chain, it has been `reached`, or it
 * is `stale` (older than the weak subjectivity period).
 */
export type Anchoring = 'none' | 'awaited' | 'reached' | 'stale';

/** Returns the checkpoint that the operator has configured, or null. */
export function trustedCheckpoint({
  checkpointEpoch,
  checkpointRoot,
  slotsPerEpoch,
}: Config): TrustedCheckpoint | null {
  if (checkpointRoot === '') return null;
  return { epoch: checkpointEpoch, key: checkpointRoot, slot: checkpointEpoch * slotsPerEpoch };
}
