/**
 * @file The outline that the Byzantine total-order mechanisms share. This entry point is not published.
 *
 * A mechanism extends three classes, and keeps its voting, locking and leader changes to itself:
 *
 * - `ReplicaState` holds everything that a replica knows.
 * - `ByzantineReplica` runs a step, and passes each input to the state or to the protocol.
 * - `Snapshots` compacts the log, and sends and installs snapshots.
 *
 * A protocol that confirms reads with a quorum extends `QuorumState` and `QuorumReplica` in place of the first two.
 */
export { ByzantineReplica } from './byzantine-replica.ts';
export { cloneFields } from './clone-fields.ts';
export { QuorumReplica, QuorumState } from './quorum-replica.ts';
export { ReplicaState, type CheckedMessage } from './replica-state.ts';
export { REPLICA_SETTINGS } from './settings.ts';
export { bundleLimits, replicaSetup, type ReplicaSetup } from './setup.ts';
export { readSignatures, readSigners, sortSignatures, writeSignatures, type SignedBy } from './signatures.ts';
export { Snapshots, type SnapshotSource } from './snapshots.ts';
export { sortableKey, StoredImage } from './stored-image.ts';
