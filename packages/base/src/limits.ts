const KIB = 1024;
const MIB = 1024 * KIB;

/** Every bound on input from outside, in one place. Bytes unless the name says otherwise. */
export const LIMITS = {
  manifestBytes: 1 * MIB,
  manifestDepth: 32,
  licenseBytes: 8 * KIB,
  policyBytes: 256 * KIB,
  trustedRootBytes: 512 * KIB,
  tufRootBytes: 512 * KIB,
  tufTimestampBytes: 16 * KIB,
  tufSnapshotBytes: 2 * MIB,
  tufTargetsBytes: 5 * MIB,
  tufRootRotations: 256,
  tufDelegations: 32,
  /** Entries of any one list in a TUF document: signatures, keys, roles, targets. */
  tufListed: 256,
  bundleBytes: 128 * KIB,
  packumentBytes: 4 * MIB,
  tarballBytes: 32 * MIB,
  unpackedBytes: 128 * MIB,
  unpackRatio: 200,
  archiveEntries: 4096,
  archivePathBytes: 512,
  archiveDepth: 16,
  configBytes: 256 * KIB,
  keyFileBytes: 64 * KIB,
  generationsKept: 1000,
  /** Milliseconds without a byte, and the least average rate after the first five seconds. */
  downloadIdleMs: 20_000,
  downloadMinBytesPerSecond: 1024,
  downloadRetries: 4,
  downloadParallel: 6,
  messageBytes: 4 * MIB,
  /** Waiting for one peer, on one lane. */
  peerQueueBytes: 16 * MIB,
  /** Connections that a listener of the network holds at once, and how long one may take to say who it is. */
  connections: 1024,
  handshakeMs: 10_000,
  /** One client: requests it may have open, their bytes, answers it has not read, proposals a second. */
  clientRequests: 10_000,
  clientRequestBytes: 64 * MIB,
  clientAnswerBytes: 64 * MIB,
  clientProposalsPerSecond: 100_000,
  /** What a source of addresses may answer. */
  discoveryBytes: 4 * MIB,
  proposalBytes: 1 * MIB,
  /**
   * A key, encoded: one bound for all mechanisms, so that each can hold what another held. With a prefix a key names a record of the durable
   * image, whose keys have at most 256 bytes.
   */
  keyBytes: 240,
  /** Body of a request to the REST API: the largest proposal, written as JSON. */
  requestBytes: 2 * MIB,
  /** Its answer, as the command line takes it; of a stream, each line. */
  answerBytes: 16 * MIB,
  /** Of one caller of the REST API. */
  requestsPerSecond: 2000,
  /** Who follows events of a node at once. */
  eventReaders: 256,
  /** Idempotency-Keys that a node remembers; the cluster itself remembers those of proposals. */
  idempotencyKeys: 10_000,
  /** What describes an epoch: mechanism, configuration, members. It travels in a stop sign. */
  epochBytes: 64 * KIB,
  /** An epoch's beginning with the state that it takes over, when a peer sends it. */
  beginningBytes: 1024 * MIB,
  /** The latest decisions and events of a node, for watches that come back or fall behind. */
  journalBytes: 4 * MIB,
  /** A file of the audit log before the next one begins, and an entry. */
  auditFileBytes: 16 * MIB,
  auditLineBytes: 64 * KIB,
  /** The record of an epoch as one file, and its parts: at least one for each start of the mechanism. */
  savedRecordBytes: 256 * MIB,
  recordParts: 1_000_000,
  /** A history of operations to be checked, and one line of it. */
  historyBytes: 256 * MIB,
  historyLineBytes: 1 * MIB,
} as const;

export type Limits = typeof LIMITS;
