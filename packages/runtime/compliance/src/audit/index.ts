/** @file Signed checkpoints, legal holds, the full-disk policy and the recording of reads and writes. */
export { ChainEvidence, type CheckpointSummary } from './chain-evidence.ts';
export { parseCheckpointKey, signCheckpoint } from './checkpoint.ts';
export { readCheckpoints, writeCheckpoint } from './checkpoint-files.ts';
export { refusingWhenFull } from './full-disk.ts';
export { KeyAccessLog, prefixFilter } from './key-access-log.ts';
export { activeHolds, changeHold, readHoldChanges, type HoldChange } from './legal-holds.ts';
