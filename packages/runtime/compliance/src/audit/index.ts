/** @file Signed checkpoints, legal holds and the full-disk policy of the audit log. */
export { ChainEvidence, type CheckpointSummary } from './chain-evidence.ts';
export { parseCheckpointKey, signCheckpoint } from './checkpoint.ts';
export { readCheckpoints, writeCheckpoint } from './checkpoint-files.ts';
export { refusingWhenFull } from './full-disk.ts';
export { activeHolds, changeHold, readHoldChanges, type HoldChange } from './legal-holds.ts';
