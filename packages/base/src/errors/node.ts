import type { ErrorTable } from './entry.ts';

/** HS-205x and HS-206x: cluster nodes, epochs and migration. */
export const NODE_ERRORS = {
  'HS-2050': {
    title: 'Invalid epoch record',
    cause:
      'An epoch record in the data directory, or one received from a peer, cannot be decoded. The code is also used for a directory that has no epoch at all, because it is not the data directory of a node.',
    hint: 'Check that all members run compatible releases. If a file on this node is damaged and the other members are a quorum, move its data directory away and start it, so that it rejoins.',
    exit: 65,
    http: 500,
  },
  'HS-2051': {
    title: 'Data directory belongs to another node or state machine',
    cause: 'The data directory was written by a node with a different name, cluster or state machine.',
    hint: 'Set data_dir to the directory that this node wrote.',
    exit: 78,
    http: 500,
  },
  'HS-2052': {
    title: 'Node is not a member of the cluster',
    cause: "The cluster's member list does not include this node.",
    hint: 'Before the cluster is bootstrapped, add the node to peers in the configuration. For a running cluster, use hypersync members add.',
    exit: 78,
    http: 409,
  },
  'HS-2053': {
    title: 'Migration or recovery is not possible',
    cause:
      'The preflight checks found that the cluster cannot run the target mechanism, or its mechanism does not allow a recovery from one member.',
    hint: 'Resolve the problem given in the message. The cluster is unchanged.',
    exit: 78,
    http: 409,
  },
  'HS-2054': {
    title: 'Migration was superseded',
    cause:
      'Another migration is already ending this epoch, and only one can win. Alternatively, the state outgrew the target mechanism during the migration, and the cluster kept its current mechanism.',
    hint: 'Wait until hypersync migrate status reports completion, then try again. Run hypersync migrate plan to check that the state fits.',
    exit: 75,
    http: 409,
  },
  'HS-2055': {
    title: 'Migration requires confirmation',
    cause:
      'The target mechanism has weaker guarantees or cannot hold all of the state, or the change would readmit a member with proven misbehavior.',
    hint: 'Review what would be lost in the message. To proceed, run the command again with --allow-weaker.',
    exit: 78,
    http: 409,
  },
  'HS-2056': {
    title: 'Member has no valid signing key',
    cause:
      'The mechanism signs its messages, but a member has no public key, or one that does not match its signing key. Under any mechanism, the public key given for a new member must match its signing key.',
    hint: 'Run hypersync certs, which creates a signing key for each node and sets public_key for each peer in its configuration. Restart the members with these keys, and try again. An application passes that file to createNode(), or passes signingKey and the publicKey of each peer.',
    exit: 78,
    http: 409,
  },
  'HS-2057': {
    title: 'Migration was cancelled',
    cause: 'Someone ran hypersync migrate abort while the members were still preparing.',
    hint: 'Nothing was changed. Run hypersync migrate start to try again.',
    exit: 75,
    http: 409,
  },
  'HS-2058': {
    title: 'Write outcome is unknown',
    cause:
      'The node or connection failed before the reply arrived, and a retry could apply the write twice, because only total order mechanisms deduplicate retries. The caller may also have aborted the write, or the cluster may have decided it and dropped its result since. A write may have taken effect.',
    hint: 'Read the key with hypersync get. Write again only if the value is missing or the write is idempotent.',
    exit: 83,
    http: 503,
  },
  'HS-2059': {
    title: 'Node cannot reach a quorum',
    cause:
      'The node cannot commit anything. It may be partitioned from the rest of the cluster, stalled, far behind or removed, or its cluster may wait for the upgrade of a member. A write may have taken effect.',
    hint: 'Use another node; clients with several addresses fail over automatically. If every node reports this, run hypersync status, which says what the members wait for. If the data of a majority is lost, see "Disaster recovery" in the manual.',
    exit: 83,
    http: 503,
  },
  'HS-2060': {
    title: 'State size limit reached',
    cause:
      'The write would grow the state beyond its quota, or beyond what the memory limit of a member allows. It did not take effect. Reads and deletes still work.',
    hint: 'Delete keys, or raise the quota with hypersync quota set SIZE. A mechanism without total order has its own limits, which hypersync info shows. If the error names a member, restart that member with a higher memory limit.',
    exit: 73,
    http: 507,
  },
  'HS-2061': {
    title: 'Watch may have missed changes',
    cause:
      'A mechanism without total order keeps no history of changes. A key watch therefore ends if its consumer is too slow, its connection is lost, or the mechanism restarts or is replaced.',
    hint: 'Start a new watch without a revision, and then read the keys again.',
    exit: 65,
    http: 410,
  },
  'HS-2062': {
    title: 'Invalid Merkle proof',
    cause: 'The proof is malformed, was changed, or belongs to another key or root. Every write changes the root.',
    hint: 'Do not trust the value. Get the root and the proof again, from members that have the same writes.',
    exit: 65,
    http: 400,
  },
  'HS-2063': {
    title: 'Session names a lost write',
    cause:
      'The causal session, or the context of a read, has seen a write that no member has. The only disk with that write was lost or damaged, its member was removed, or the cluster was rebuilt. The request had no effect.',
    hint: 'Send the request again without the session, and continue with the session of its response. The client library does that by itself. For a context, read the key again. Read your recent writes, and repeat those that are missing.',
    exit: 65,
    http: 410,
  },
  'HS-2064': {
    title: "The application's state machine has failed",
    cause: 'A method of the state machine that the application registered threw, or returned what it must not.',
    hint: "Fix the application's code, and start the member again. The error's cause has the stack. No data is lost.",
    exit: 70,
    http: 500,
  },
  'HS-2065': {
    title: 'State machine does not fit the cluster',
    cause:
      'The node has no state machine, has that of another application, or lacks the version of the rules that the cluster uses.',
    hint: 'Start the node with the code that the other members run.',
    exit: 78,
    http: 409,
  },
  'HS-2090': {
    title: 'Member cannot lead',
    cause: 'The node that should become the leader is not a member, or is unreachable, behind or failed.',
    hint: 'Choose a member that hypersync status shows as up.',
    exit: 65,
    http: 409,
  },
  'HS-2091': {
    title: 'Leader not moved',
    cause: 'There is no leader, the leader did not accept the request, or the target did not take over in time.',
    hint: 'See who leads and who is up with hypersync status, and then repeat the request.',
    exit: 75,
    http: 503,
  },
  'HS-2092': {
    title: 'Too few members received the request',
    cause:
      'Under a Byzantine mechanism, members do not trust a relayed request. The operator must send it to members that together hold more than a third of the weight.',
    hint: 'Name enough members with --api URL1,URL2, or run the same command with --partial on each of their hosts within 30 s.',
    exit: 75,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const NODE_CODES = {
  invalidEpoch: 'HS-2050',
  dataDirectoryMismatch: 'HS-2051',
  nodeNotInCluster: 'HS-2052',
  migrationNotPossible: 'HS-2053',
  migrationSuperseded: 'HS-2054',
  migrationNeedsConsent: 'HS-2055',
  memberCannotSign: 'HS-2056',
  migrationCancelled: 'HS-2057',
  writeOutcomeUnknown: 'HS-2058',
  noQuorum: 'HS-2059',
  stateFull: 'HS-2060',
  watchInterrupted: 'HS-2061',
  invalidProof: 'HS-2062',
  sessionLost: 'HS-2063',
  applicationFailed: 'HS-2064',
  applicationMismatch: 'HS-2065',
  unfitLeader: 'HS-2090',
  leaderNotMoved: 'HS-2091',
  tooFewAuthorizers: 'HS-2092',
} as const satisfies Record<string, keyof typeof NODE_ERRORS>;
