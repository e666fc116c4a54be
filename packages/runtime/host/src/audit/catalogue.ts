/** @file Every event that the audit log can contain. The manual's page of audit events is generated from it. */

/** The category of an event, what it records, and the names of its facts. */
type EventEntry = readonly [
  category: 'access' | 'administration' | 'audit' | 'cluster' | 'personal-data',
  meaning: string,
  facts: string,
];

const REFUSALS = 'one per error code, with count, last and from';
const KEY_ACCESS = 'address, operation, keys, ends, leases, revisions, encoding';
const MIGRATION = 'from, to, epoch, members, governance, unattended, security, credentials';
const PERSONAL = 'operation, tenant, purposes, keyIds';

/** Every audit event, by its ID. */
export const AUDIT_EVENTS = {
  'access.read': ['access', 'The node reloaded its certificates and tokens.', 'access'],
  'access.denied': [
    'access',
    'The access policy denied a request.',
    'role, address, action, key, end, tenant, purpose, reason, rule',
  ],
  'access.denials-counted': ['access', 'A client had further denials, which were only counted.', 'count'],
  'access.policy-loaded': ['access', 'An access policy came into force.', 'file, sha256'],
  'access.policy-refused': ['access', 'A changed policy file was unusable, and the old policy stays.', 'file, code'],
  'access.settings-changed': [
    'access',
    "The cluster's security settings came into force. `policy` is the SHA-256 of the policy.",
    'epoch, revision, sha256, policy, audit, personalData, multiSignatures, revoked',
  ],
  'access.recovery-admin': ['access', 'The node started with a client that the policy does not restrict.', 'client'],
  'api.refused': ['access', 'The REST API refused connections or requests.', REFUSALS],
  'clients.refused': ['access', 'The client port refused connections or requests.', REFUSALS],
  'etcd.refused': ['access', 'The etcd port refused connections or requests.', REFUSALS],
  'peers.refused': ['access', 'The peer port refused connections or messages.', REFUSALS],

  'keys.read': ['access', 'A client read or started to watch keys under a recorded prefix.', KEY_ACCESS],
  'keys.written': [
    'access',
    'A client changed keys under a recorded prefix, or revoked a lease.',
    `${KEY_ACCESS}, code`,
  ],

  'mechanism.selected': ['administration', 'A mechanism was selected for a new cluster.', 'mechanism, config'],
  'mechanism.refused': ['administration', 'The selection of a mechanism failed.', 'mechanism, code'],
  'migration.asked': ['administration', 'A migration or a change of members was requested.', MIGRATION],
  'migration.done': ['administration', 'A migration completed.', MIGRATION],
  'migration.failed': ['administration', 'A migration did not complete.', `${MIGRATION}, code`],
  'migration.cancelling': ['administration', 'The cancellation of a migration was requested.', 'epoch'],
  'migration.cancelled': ['administration', 'A migration was cancelled.', 'epoch'],
  'leader.move-asked': ['administration', 'A move of the leadership was requested.', 'from, to'],
  'leader.moved': ['administration', 'The requested member has become the leader.', 'from, to'],
  'leader.move-failed': ['administration', 'A move of the leadership was refused or failed.', 'from, to, code'],
  'upgrade.asked': [
    'administration',
    'An upgrade of the cluster was requested.',
    'release, channel, tier, expected, allowDowntime, soakSeconds, timeoutSeconds, notAfter',
  ],
  'upgrade.abort-asked': ['administration', 'The abort of an upgrade was requested.', 'keep'],
  'upgrade.accepted': ['administration', 'A request to start or abort an upgrade took effect.', 'action, id, release'],
  'upgrade.refused': ['administration', 'A request to start or abort an upgrade failed.', 'action, code'],
  'license.given': ['administration', 'The cluster was given a license.', 'serial, tier'],
  'snapshot.taken': ['administration', 'A backup was started or resumed.', 'epoch, revision, skipped, local'],
  'restore.asked': ['administration', 'A restore was requested.', 'id, exact'],
  'restore.committing': ['administration', 'A restore is about to take effect.', 'id'],
  'restore.done': ['administration', 'A restore took effect.', 'id'],
  'restore.failed': ['administration', 'A restore failed.', 'id, code'],
  'revision-skip.asked': ['administration', 'A store without keys was asked to skip to a revision.', 'revision'],
  'revision-skip.failed': ['administration', 'A skip to a revision failed.', 'revision, code'],
  'compaction.asked': ['administration', 'A compaction of the history was requested.', 'revision'],
  'compaction.done': ['administration', 'The history was compacted.', 'revision'],
  'compaction.failed': ['administration', 'A compaction failed.', 'revision, code'],
  'cluster.recovering': [
    'administration',
    'A recovery from the loss of the quorum was started.',
    'from, mechanism, members',
  ],
  'node.wiping': [
    'administration',
    'The data and the data keys of the node are being destroyed.',
    'wasRemoved, hadKeys',
  ],
  'cluster.recovered': ['administration', 'A recovery completed.', 'from, mechanism, members, epoch, kept'],

  'audit.configured': ['audit', 'These settings came into force.', 'retentionDays, whenFull, checkpoints'],
  'audit.skipped': ['audit', 'Entries were lost while the log could not be written.', 'entries'],
  'audit.damaged': ['audit', 'A file was damaged, removed or replaced.', 'file, problem, newest'],
  'audit.pruned': ['audit', 'Retention removes a file.', 'from, through, hash, retentionDays'],
  'audit.hold-placed': ['audit', 'A legal hold was placed.', 'name, reason, user, at'],
  'audit.hold-released': ['audit', 'A legal hold was released.', 'name, reason, user, at'],
  'audit.task-failed': ['audit', 'A checkpoint, retention or the reading of holds failed.', 'task, code'],

  decisions: ['cluster', 'The digest of a batch of decisions.', 'epoch, from, to, digest'],
  'leader.changed': [
    'cluster',
    'A member became the leader. Under paxos, successive leaders can share a term.',
    'leader, term',
  ],
  'epoch.began': ['cluster', 'An epoch started.', 'epoch, mechanism, members, convictions'],
  'epoch.ended': ['cluster', 'An epoch ended.', 'epoch'],
  'epoch.certified': ['cluster', 'The members signed an epoch.', 'the whole certificate'],
  'epoch.multisigned': [
    'cluster',
    'The members signed an epoch with ML-DSA-87.',
    'type, epoch, record, beginning, threatLevel, confidence, signers',
  ],
  'checkpoint.certified': [
    'cluster',
    'The members signed a checkpoint with ML-DSA-87.',
    'type, epoch, index, head, threatLevel, confidence, signers',
  ],
  'members.changed': ['cluster', 'The voting members changed.', 'members'],
  'member.misbehaved': ['cluster', 'A member violated the protocol, or is suspected to.', 'member, kind, provable'],
  'member.convicted': [
    'cluster',
    'A member was expelled on committed evidence. A restart in the following epoch repeats the entry.',
    'member, offence, epoch, index, publicKey, proofSha256',
  ],
  'stake.slashed': [
    'cluster',
    'A convicted member lost stake. It is repeated like the conviction.',
    'member, epoch, amount',
  ],
  'peer.stranger': ['cluster', 'A peer has a different configuration for the epoch.', 'peer'],
  'peer.forgetful': ['cluster', 'A peer rejoined without its data.', 'peer'],
  'peer.foreign': ['cluster', 'A peer belongs to another cluster with the same names.', 'peer'],
  'peer.duplicate': ['cluster', 'Two processes run under the name of a peer.', 'peer'],
  'peer.unproven': ['cluster', 'A peer claims a later epoch that too few known members confirm.', 'peer'],
  'cluster.founded': ['cluster', 'The node became a founding member of a cluster.', 'clusterId'],
  'cluster.unrecorded': ['cluster', 'The cluster file could not be written.', 'problem'],
  'member.rejoined': ['cluster', 'A member was readmitted without its earlier state.', 'member, epoch'],
  'node.waiting': ['cluster', 'The node has lost its data, and cannot rejoin yet.', ''],
  'log.kept': ['cluster', 'A log that may have the only copy of some writes was replaced, and kept.', 'epoch'],
  'log.set-aside': ['cluster', 'A damaged consensus log was moved aside.', 'problem, directory'],
  'discovery.failed': ['cluster', 'The addresses of the members could not be looked up.', 'code'],
  'state.fetching': ['cluster', 'The node started to fetch a checkpoint from its peers.', ''],
  'state.fetched': ['cluster', 'The node loaded a checkpoint from its peers.', ''],
  'state.damaged': [
    'cluster',
    'The node found a damaged file, or a state that differs from that of other members.',
    'kind, file',
  ],
  'state.repaired': ['cluster', 'The node repaired what it had found.', 'kind, file, seconds'],
  'upgrade.started': ['cluster', 'The node joined an upgrade of the cluster.', 'id, release, by'],
  'upgrade.step': ['cluster', 'The node took a step in an upgrade.', 'id, release, step'],
  'upgrade.stopping': ['cluster', 'An upgrade was stopped.', 'id, release, reason'],
  'upgrade.ended': ['cluster', 'An upgrade ended.', 'id, release, outcome'],
  'migration.saved': ['cluster', 'The data that a migration drops or changes was saved.', 'epoch, file'],
  'feature-version.saved': ['cluster', 'The node saved its files before an automatic raise.', 'directory'],
  'log.cut': ['cluster', 'A torn write was removed from the write-ahead log.', 'file, offset'],
  'node.failed': ['cluster', 'The mechanism failed, or the node was removed from the cluster (HS-2052).', 'code'],
  'node.restarted': ['cluster', 'The mechanism was restarted.', ''],

  'personal-data.read': ['personal-data', 'A personal value was asked for.', PERSONAL],
  'personal-data.listed': ['personal-data', 'The values of a data subject were listed.', PERSONAL],
  'personal-data.written': ['personal-data', 'A personal value is being written.', PERSONAL],
  'personal-data.deleted': ['personal-data', 'A personal value is being deleted.', PERSONAL],
  'personal-data.erasure-asked': ['personal-data', 'The erasure of a data subject was requested.', PERSONAL],
  'personal-data.erased': ['personal-data', 'The keys of a data subject were destroyed.', `${PERSONAL}, unconfirmed`],
  'personal-data.expired': ['personal-data', 'Data keys were destroyed at the end of their retention.', 'keyIds'],
  'personal-data.exported': ['personal-data', 'The values of a data subject were exported.', `${PERSONAL}, values`],
  'personal-data.retention-set': ['personal-data', 'The retention of data was changed.', `${PERSONAL}, retainSeconds`],
  'personal-data.keys-read': ['personal-data', 'A page of the data keys was read for a backup.', 'from, entries'],
  'personal-data.keys-restored': [
    'personal-data',
    'A page of a key backup is being restored. The IDs are those of the live keys that it destroys.',
    'backup, expiresAt, restored, present, erased, expired, keyIds',
  ],
  'personal-data.keys-discarded': ['personal-data', 'Missing data keys were given up for good.', 'keyIds'],
  'personal-data.backup-registered': [
    'personal-data',
    'A key backup was put on record, because it was written or restored.',
    'id, location, takenAt, expiresAt, destroyedKeys',
  ],
  'personal-data.backup-forgotten': ['personal-data', 'A key backup was taken off the record.', 'id'],
} as const satisfies Record<string, EventEntry>;

export type AuditEventId = keyof typeof AUDIT_EVENTS;
