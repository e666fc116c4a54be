const KIB = 1024;
const MIB = 1024 * KIB;

/** All limits on untrusted input. Values are in bytes unless the name gives another unit. */
export const LIMITS = {
  manifestBytes: 1 * MIB,
  manifestDepth: 32,
  licenseBytes: 8 * KIB,
  licenseLedgerBytes: 256 * MIB,
  /** The licenses that a host or a registry follows from one that they have replaced. */
  licenseSuccessors: 1024,
  /** An exported proof of misbehavior. */
  convictionFileBytes: 32 * MIB,
  policyBytes: 256 * KIB,
  trustedRootBytes: 512 * KIB,
  tufRootBytes: 512 * KIB,
  tufTimestampBytes: 16 * KIB,
  tufSnapshotBytes: 2 * MIB,
  tufTargetsBytes: 5 * MIB,
  tufRootRotations: 256,
  tufDelegations: 32,
  /** Entries in any one list of a TUF document: signatures, keys, roles or targets. */
  tufListed: 256,
  bundleBytes: 128 * KIB,
  /** The packages of a project, as `npm audit` sends them to a registry. */
  auditRequestBytes: 1 * MIB,
  packumentBytes: 32 * MIB,
  /** A registry's own table of versions, such as the view of a tier. */
  versionTableBytes: 256 * MIB,
  tarballBytes: 32 * MIB,
  /** An object store: a tree's head, one of its files or its index, any other response, and the pages of a listing. */
  storedHeadBytes: 4 * KIB,
  storedFileBytes: 256 * MIB,
  storeResponseBytes: 4 * MIB,
  storeListingPages: 1000,
  /** One object of a scheduled backup in a bucket. */
  backupPartBytes: 8 * MIB,
  unpackedBytes: 128 * MIB,
  unpackRatio: 200,
  archiveEntries: 4096,
  archivePathBytes: 512,
  archiveDepth: 16,
  configBytes: 256 * KIB,
  keyFileBytes: 64 * KIB,
  /** A request to the issuer of a cluster, its answer, and a file with an invitation. */
  enrollmentMessageBytes: MIB,
  /** The backup of an issuer. */
  issuerBackupBytes: 64 * MIB,
  /** The file that is passed between key holders in a ceremony. */
  ceremonyBytes: 32 * MIB,
  /** The prepared files of a ceremony, which stay in the workspace. */
  pendingCeremonyBytes: 256 * MIB,
  generationsKept: 1000,
  /** A file of CA certificates. */
  certificateBundleBytes: 4 * MIB,
  /** Default time to open a connection to a registry, including a proxy's tunnel and the TLS handshake. */
  downloadConnectMs: 20_000,
  /** Default idle timeout of a download. A download may also fall this far behind the minimum rate. */
  downloadIdleMs: 120_000,
  downloadMinBytesPerSecond: 1024,
  downloadRetries: 4,
  /** The longest Retry-After that a client waits for. */
  downloadRetryAfterMs: 300_000,
  downloadParallel: 6,
  messageBytes: 4 * MIB,
  /** Outgoing messages queued for one peer on one lane. */
  peerQueueBytes: 16 * MIB,
  /** Concurrent connections per listener. Each must authenticate within `handshakeMs`. */
  connections: 1024,
  handshakeMs: 10_000,
  /** Per client: in-flight requests, their total size, unread replies, and proposals per second. */
  clientRequests: 10_000,
  clientRequestBytes: 64 * MIB,
  clientAnswerBytes: 64 * MIB,
  clientProposalsPerSecond: 100_000,
  /** The defaults of the etcd API: connections, and one client's open calls and watches. */
  etcdConnections: 16_384,
  etcdClientRequests: 65_536,
  etcdClientWatches: 262_144,
  /** The most memory from which the etcd API derives the size of the pieces of its long responses. */
  etcdResponseBytes: 256 * MIB,
  /** The body of a deploy request, one string in it, and the entries of one of its lists. */
  deployBytes: 128 * KIB,
  deployTextBytes: 32 * KIB,
  deployListed: 256,
  /** Deploys that one agent runs or queues. */
  deploysPending: 64,
  /** Nonces of signed deploy requests that an agent remembers within the signature window. */
  deployNonces: 10_000,
  /** A response from a Docker engine. */
  engineAnswerBytes: 32 * MIB,
  /** A response from a peer discovery source. */
  discoveryBytes: 4 * MIB,
  proposalBytes: 1 * MIB,
  /**
   * A key in a mechanism that holds its own state, or in a custom state machine. It leaves space for a prefix
   * within the 256 bytes that a storage record's key may have.
   */
  keyBytes: 240,
  /** A key in the built-in store. */
  storeKeyBytes: 4 * KIB,
  /** The default and the largest limit on the keys and values of one request to the built-in store. */
  defaultStoreRequestBytes: 1536 * KIB,
  storeRequestBytes: 10 * MIB,
  /** The default and the largest limit on the operations in a branch of a transaction, and on its comparisons. */
  txnOperations: 128,
  txnBranchOperations: 32_768,
  /** Operations in all branches of a transaction together, and the levels of nested transactions. */
  txnTotalOperations: 100_000,
  txnDepth: 128,
  /** Entries in one response of the store. It ends with the entry that reaches `rangeBytes`. */
  rangeKeys: 10_000,
  rangeBytes: 2 * MIB,
  /**
   * The largest `limit` of a delete. In the oldest logs, it also limits the keys that one request deletes or
   * compares, and the keys of one lease.
   */
  deleteKeys: 50_000,
  /** Keys that one request deletes or compares, and keys attached to one lease. */
  requestKeys: 10_000_000,
  leases: 100_000,
  leaseSeconds: 9_000_000_000,
  /** The highest revision that a backup may contain. */
  savedRevision: 2 ** 46,
  /** A page of an etcd snapshot with its overflow pages. It holds up to four large values. */
  etcdPageBytes: 256 * MIB,
  /** The default and the largest quota of the built-in store. */
  defaultQuotaBytes: 2048 * MIB,
  quotaBytes: 8192 * MIB,
  /** The body of a REST request. That of a write may also hold the store's largest request as base64. */
  requestBytes: 2 * MIB,
  /** A REST response read by the CLI. */
  answerBytes: 16 * MIB,
  /** One line of a snapshot file, which holds a key with all its values. */
  snapshotLineBytes: 384 * MIB,
  /** A snapshot file that a node holds in memory, to restore it into a mechanism without total order. */
  snapshotUploadBytes: 1024 * MIB,
  /** The input of a mechanism's own operation as JSON, and its levels of nesting. */
  operationInputBytes: 1 * MIB,
  /** The input of `hypersync verify-proof`, which holds the value twice. */
  proofFileBytes: 16 * MIB,
  operationInputDepth: 16,
  /** The undelivered changes of one key watch, and of all on a node, under a mechanism without total order. */
  keyWatchBytes: 8 * MIB,
  allKeyWatchBytes: 128 * MIB,
  /** Per caller of the REST API. */
  requestsPerSecond: 2000,
  /** One client's event streams on a node. All clients together can have twice as many. */
  eventReaders: 256,
  /** Idempotency keys cached by one node. Those of proposals are also deduplicated by the cluster. */
  idempotencyKeys: 10_000,
  /** Entity tags in an If-Match or If-None-Match header. Each becomes a comparison of a transaction. */
  entityTags: 32,
  /**
   * An epoch record (mechanism, configuration and members). It is carried in the stop sign that ends the previous
   * epoch.
   */
  epochBytes: 64 * KIB,
  /** An epoch's initial record and state, as received from a peer. */
  beginningBytes: 1024 * MIB,
  /** The encoded members and weights of past epochs. Beyond it, the oldest are dropped. */
  epochHistoryBytes: 4 * MIB,
  /** Members that can be removed before all must take part in one change, without total order. */
  retiredWriters: 1024,
  /** An agent's ID, capability or group name, and the capabilities or groups of one agent. */
  agentNameChars: 128,
  agentTags: 16,
  /** The payload of an agent's message or reply. */
  agentPayloadBytes: 256 * KIB,
  /** Agents in one page of a listing. */
  agentPageSize: 200,
  /** Unhandled messages in one agent's mailbox, and their size in all mailboxes. One may take an eighth of that. */
  agentMailboxMessages: 1024,
  gatewayMailboxBytes: 64 * MIB,
  /** Messages that a gateway has not yet handed to other gateways. */
  gatewayOutboundBytes: 16 * MIB,
  /** A gateway's open requests, and its open registry calls. */
  gatewayOpenCalls: 10_000,
  /** Routes to remote agents that a gateway remembers. */
  gatewayRoutes: 1_000_000,
  /** The body of a request to the forge. */
  federationMessageBytes: 16 * KIB,
  /** Seals accepted at the same time. */
  federationSeals: 8,
  /** Peers listed in the answer to a heartbeat. */
  federationPeers: 16,
  /** The containers that an environment records and an agent reports, and the recent deploys that an agent reports. */
  federationContainers: 256,
  federationDeploys: 20,
  /** The stored description of one deployed container. */
  deploymentRecordBytes: 256 * KIB,
  /** The leader changes and the deploys of one environment that a cluster keeps, each. */
  federationClusterHistory: 1000,
  /** The body of a request to the forge that carries a workload or a deployment record. */
  forgeUploadBytes: 2 * MIB,
  /** The characters of a name, image or state in a workload. */
  forgeWorkloadText: 512,
  /** The list of containers that the forge keeps for one agent. */
  forgeAgentContainerBytes: 64 * KIB,
  /** The containers in one status answer of the forge, and its deploys, each. */
  forgeStatusListBytes: MIB,
  /** The deployment records of all environments of one forge. */
  forgeDeploymentBytes: 1024 * MIB,
  /** What one forge keeps: environments, agents in all of them, unexpired nonces, history and unforwarded entries. */
  forgeEnvironments: 1000,
  forgeAgents: 10_000,
  forgeNonces: 1_000_000,
  forgeHistoryEntries: 10_000,
  forgeOutboxEntries: 100_000,
  /** A certificate with ML-DSA-87 signatures. */
  multiSignatureBytes: 8 * MIB,
  /** A personal value, and its name or its subject's ID. */
  personalValueBytes: 512 * KIB,
  personalNameBytes: 1 * KIB,
  purposesPerSubject: 256,
  /** The data keys of the subjects of all tenants that have the same ID. */
  keysPerSubjectId: 8192,
  retentionSeconds: 100 * 365 * 24 * 60 * 60,
  /** Data keys of a cluster, including destroyed ones. There is one for each subject and purpose. */
  dataKeys: 2_000_000,
  /** The backups of the data keys that a cluster has on record. */
  keyBackups: 100,
  /** A node's buffer of recent decisions and events, for watches that reconnect or lag. */
  journalBytes: 4 * MIB,
  /** The size at which an audit log file is rotated. `auditLineBytes` limits one entry. */
  auditFileBytes: 16 * MIB,
  auditLineBytes: 64 * KIB,
  /** An epoch's replay recording saved as one file. It has at least one part per start of the mechanism. */
  savedRecordBytes: 256 * MIB,
  recordParts: 1_000_000,
  /** An operation history given to the linearizability checker. `historyLineBytes` limits one line. */
  historyBytes: 256 * MIB,
  historyLineBytes: 1 * MIB,
  /** Each output stream of a guarded command. The rest is discarded. */
  guardedOutputBytes: 1 * MIB,
  /** A message or file of a cluster upgrade: between members, or between a node and its updater. */
  upgradeMessageBytes: 256 * KIB,
} as const;

export type Limits = typeof LIMITS;

/**
 * Limit on a plugin's reply to one call, and so on what it writes to disk at once. With inline snapshots, a reply may
 * contain a whole snapshot, for which mechanisms allow up to 1 GiB.
 */
export const MAX_REPLY_BYTES = 1280 * MIB;
