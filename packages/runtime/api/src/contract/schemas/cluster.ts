import { LOSS_KINDS, STORE_SETTING_RANGES } from '@hypersync/host';
import type { Schema } from '../operation.ts';
import {
  amount,
  choice,
  CONFIG,
  count,
  flag,
  GUARANTEE,
  list,
  moment,
  object,
  orNull,
  ref,
  refOrNull,
  table,
  text,
} from '../schema.ts';
import { HEALTH_SCHEMAS } from './health.ts';
import { IDENTITY_SCHEMAS } from './identity.ts';
import { INTEGRITY_SCHEMAS } from './integrity.ts';

const LEADER = orNull(
  text('Node ID of the leader; null if the mechanism is leaderless or there is currently no leader.'),
);
const PHASE = choice(
  ['idle', 'preparing', 'sealing', 'draining'],
  'Migration phase: none, checking that members are ready, ending the epoch, or waiting for members to enter the new epoch.',
);

const SETTING_TYPES = ['string', 'number', 'boolean', 'null'] as const;

const UPGRADES = refOrNull('UpgradeStatus', 'Null if an application embeds the node.');

const NEW_MEMBER = object(
  'A member of the next epoch.',
  {
    id: { type: 'string', pattern: '^[a-z0-9._-]{1,64}$', description: 'Node ID.' },
    address: text('`host:port`. For an existing member, an empty string keeps the current address.'),
    weight: { type: 'integer', minimum: 1, maximum: 2 ** 32, description: 'Voting weight.' },
    publicKey: {
      type: 'string',
      pattern: '^([0-9a-f]{64})?$',
      description: 'Ed25519 public key in hex; empty if the members do not sign.',
    },
  },
  ['weight', 'publicKey'],
);

const setting = (name: keyof typeof STORE_SETTING_RANGES, description: string): Schema => ({
  type: 'integer',
  minimum: STORE_SETTING_RANGES[name].min,
  maximum: STORE_SETTING_RANGES[name].max,
  description,
});

const FEATURES = {
  featureVersion: count('Cluster feature version.'),
  store: object('Settings of the built-in store.', {
    quotaBytes: count('Limit on the size of the current keys and values.'),
    historyRevisions: count('Number of revisions that automatic compaction keeps.'),
    requestBytes: count('Limit on the keys and values of one request.'),
    txnOperations: count('Limit on the operations in a branch of a transaction.'),
  }),
};

const STATUS = object('Status reported by the mechanism.', {
  role: text("Role in the protocol's own terms, such as leader, follower, replica or validator."),
  leader: LEADER,
  term: count(
    'Term, ballot number, view or slot. It never falls within an epoch. Under paxos, successive leaders can share a number.',
  ),
  position: refOrNull('Position', 'Current position; null before the first decision.'),
  ready: flag('False while the mechanism knows that it cannot make progress.'),
  detail: table({ type: ['number', 'string', 'boolean'] }, 'Additional mechanism-specific status.'),
});

/** Schemas for cluster status, migration and events. */
export const CLUSTER_SCHEMAS: Readonly<Record<string, Schema>> = {
  Member: object(
    'A member of the cluster.',
    {
      id: text('Node ID.'),
      weight: count('Voting weight.'),
      peer: refOrNull('Peer', 'Connection state; null for the responding node.'),
      address: text('Its `host:port` for peers, or empty if that is unknown. Only the list of members has it.'),
      publicKey: text('Its signing key as hex, or empty if it has none. Only the list of members has it.'),
    },
    ['address', 'publicKey'],
  ),
  Peer: object('State of the connection from this node to a peer.', {
    connected: flag('Whether the peer is connected.'),
    phi: orNull(
      amount(
        'Phi accrual suspicion level; by default a peer is suspected from 8. Null if it has never sent a heartbeat.',
      ),
    ),
    roundTripMicros: orNull(amount('Round-trip time of the last answered heartbeat, in microseconds.')),
    queuedBytes: count('Bytes queued for sending.'),
    droppedMessages: count('Messages dropped because the queue was full or the peer was unreachable.'),
    problem: orNull(text('Why the peer is not connected or not participating.')),
  }),
  Status: STATUS,
  Cluster: object(
    'Status of a node and its cluster.',
    {
      node: text('ID of the responding node.'),
      at: moment('Time of the report.'),
      epoch: count(
        'Epoch number, starting at 1. An epoch is a period with one mechanism, configuration and membership.',
      ),
      mechanism: object('The running mechanism.', {
        id: text('Mechanism ID.'),
        version: text('Plugin version.'),
        guarantee: GUARANTEE,
      }),
      leader: LEADER,
      status: refOrNull('Status', 'Null while the mechanism is not running.'),
      fault: refOrNull('Fault', 'Null while the mechanism is running.'),
      applied: count('Under total order, the number of decisions of this epoch that have been applied to the state.'),
      members: list(ref('Member'), 'Sorted by node ID.'),
      mayStillFail: {
        type: 'integer',
        description:
          'Remaining fault tolerance: how many more members may fail. Negative if the cluster has lost its quorum.',
      },
      migration: PHASE,
      health: ref('ClusterHealth'),
      migrationTarget: refOrNull('MigrationReadiness', 'Null unless a migration is in progress.'),
      featureVersion: FEATURES.featureVersion,
      availableFeatureVersion: count('The highest feature version that every member is known to support.'),
      formats: object("The mechanism's own format.", {
        current: count('The format in use.'),
        available: count('The highest format that every member is known to support.'),
      }),
      pendingDefaults: list(
        ref('Setting'),
        "The defaults of this node's release that the cluster has not applied yet.",
      ),
      settingsProblem: orNull(text("Why this node's plugin rejects the settings in force or the pending defaults.")),
      crashingOn: list(text('Node ID.'), 'The reachable members on which the plugin keeps crashing.'),
      state: refOrNull('StateUsage', 'Null if the size of the state is not known.'),
      transfer: refOrNull('TransferProgress', 'Null unless the node is fetching the state from its peers.'),
      integrity: ref('Integrity'),
      identity: ref('Identity'),
      application: refOrNull('Application', 'Null under the built-in store, and below feature version 6.'),
      upgrades: UPGRADES,
      multiSignatures: refOrNull('MultiSignatures', 'Null unless multi-signatures are on.'),
      security: refOrNull('SecurityReport', 'Null if an application opens the listeners itself.'),
    },
    [
      'health',
      'migrationTarget',
      'featureVersion',
      'availableFeatureVersion',
      'formats',
      'pendingDefaults',
      'settingsProblem',
      'crashingOn',
      'state',
      'transfer',
      'integrity',
      'identity',
      'application',
      'upgrades',
      'multiSignatures',
      'security',
    ],
  ),
  Application: object('The application whose own state machine the cluster replicates.', {
    name: orNull(text('Its name, or null if it has none.')),
    version: count('The version of its rules that is in force.'),
  }),
  TransferProgress: object('How far the node has come in fetching the state.', {
    bytes: count('The bytes that it has, including those that it had before.'),
    totalBytes: count('The size of the state that it fetches.'),
  }),
  StateUsage: object(
    'The size and the quota of the replicated state.',
    {
      bytes: count('The size that counts against the quota.'),
      quotaBytes: count('Writes that would grow the state beyond this size are refused.'),
      isFull: flag('Present and true if a mechanism without total order refuses writes for the size of its state.'),
    },
    ['isFull'],
  ),
  ...HEALTH_SCHEMAS,
  ...IDENTITY_SCHEMAS,
  ...INTEGRITY_SCHEMAS,
  Fault: object(
    'Why the mechanism is not running.',
    {
      code: text('Error code, of the form HS-nnnn.'),
      message: text('Error message.'),
      hint: text('For damaged data or an expulsion, the steps to take.'),
    },
    ['hint'],
  ),
  CurrentMechanism: object(
    'The mechanism that the cluster runs.',
    {
      mechanism: text('Mechanism ID.'),
      version: text('Plugin version on this node.'),
      epoch: count('Current epoch.'),
      config: CONFIG,
      settings: list(ref('Setting'), 'The settings in force, under the names of the plugin on this node.'),
      format: count("The mechanism's own format."),
      newestFormat: count('The newest format of the plugin on this node.'),
      ...FEATURES,
    },
    ['settings', 'format', 'newestFormat', ...Object.keys(FEATURES)],
  ),
  Setting: object('A setting of the running mechanism.', {
    name: text('Its name.'),
    value: { type: SETTING_TYPES, description: 'The value in force; null if the plugin supplies its own.' },
    source: choice(
      ['operator', 'vendor'],
      "Whether the operator has chosen the value, or it follows the vendor's default.",
    ),
    default: { type: SETTING_TYPES, description: "The default of this node's release; null if that has none." },
  }),
  Selection: object('The mechanism to select.', { mechanism: text('Mechanism ID.'), config: CONFIG }, ['config']),
  Selected: object('Result of a selection.', {
    mechanism: text('Mechanism ID.'),
    config: CONFIG,
    effect: choice(
      ['at-forming', 'unchanged'],
      'Whether the selection takes effect when the cluster forms, or the cluster already runs it.',
    ),
  }),
  Members: object(
    'The members of the cluster.',
    {
      epoch: count('Current epoch. Membership changes only between epochs.'),
      members: list(ref('Member'), 'Sorted by node ID.'),
      mayStillFail: { type: 'integer', description: 'Remaining fault tolerance: how many more members may fail.' },
      haveKeys: flag('Whether every member has a public key. If so, a new member needs one too.'),
      upgrades: UPGRADES,
    },
    ['upgrades'],
  ),
  Migration: object(
    'Progress of a migration, as seen by this node.',
    {
      phase: PHASE,
      epoch: count('Current epoch.'),
      mechanism: text('Current mechanism.'),
      behind: list(text('Node ID.'), 'Members that have not yet entered the current epoch.'),
      agreement: table(
        orNull(flag('True if the states match; null if the member has not reported.')),
        'For each other member, whether it started the epoch with the same state as this node.',
      ),
      certificate: refOrNull(
        'EpochCertificate',
        'Null until enough members have signed, or if the members have no keys.',
      ),
      joining: list(
        object('A node that is about to be added.', {
          id: text('Node ID.'),
          bytes: count('How much of the state it has.'),
          totalBytes: count('The size of the state; 0 until the node knows it.'),
        }),
        'Present while new members fetch the state for a migration that was requested at this node.',
      ),
    },
    ['joining'],
  ),
  EpochCertificate: object(
    'Certificate of the initial record and state of the current epoch, signed by members that together hold more than two thirds of the voting weight.',
    {
      epoch: count('Current epoch.'),
      mechanism: text('Current mechanism.'),
      record: text('SHA-512 of the epoch record (mechanism, configuration, members and weights), in hex.'),
      beginning: text('SHA-512 of everything the epoch started with, including the state, in hex.'),
      confidence: choice(
        ['normal', 'elevated', 'high'],
        'Share of the voting weight that signed: more than two thirds, 75% or 82%.',
      ),
      signatures: list(
        object('Signature of one member.', {
          member: text('Node ID.'),
          plugin: text('SHA-512 of the plugin that the member runs, in hex.'),
          signature: text('Ed25519 signature in hex, over the text specified in the migration guide.'),
        }),
        'Sorted by node ID.',
      ),
    },
  ),
  Cancelled: object('Result of a cancellation request.', {
    cancelled: flag('False if there was no migration to cancel, or the epoch is already ending.'),
  }),
  MigrationTarget: object(
    'Target of a migration.',
    {
      mechanism: text('Mechanism ID. Give the current one to change only the members or the configuration.'),
      config: table({ type: SETTING_TYPES }, 'Settings to change. Null returns one to its default.'),
      members: list(NEW_MEMBER, 'All members of the next epoch. Defaults to the current members.'),
      replaces: list(
        text('Member ID.'),
        'Members whose place goes to a running node of the same name with an empty data directory. `members` gives its key.',
      ),
      addresses: table(
        { ...text('The `host:port` at which the other members reach it.'), maxLength: 260 },
        'New addresses by node ID, which precede those in the configuration files.',
      ),
      featureVersion: {
        type: 'integer',
        minimum: 1,
        description: 'Raises the cluster feature version, which cannot be undone. Every member must support it.',
      },
      format: {
        type: 'integer',
        minimum: 1,
        description: "Raises the mechanism's own format, which cannot be undone. Every member must support it.",
      },
      store: object(
        'Settings of the built-in store to change.',
        {
          quotaBytes: setting('quotaBytes', 'Limit on the size of the current keys and values.'),
          historyRevisions: setting('historyRevisions', 'Number of revisions that automatic compaction keeps.'),
          requestBytes: setting('requestBytes', 'Limit on the keys and values of one request.'),
          txnOperations: setting('txnOperations', 'Limit on the operations in a branch of a transaction.'),
        },
        ['quotaBytes', 'historyRevisions', 'requestBytes', 'txnOperations'],
      ),
      credentials: {
        ...list(
          ref('KeyRecord'),
          'Records that the issuer merges into those of the cluster. They need the action `access:admin`.',
        ),
        maxItems: 4096,
      },
      fromEpoch: {
        type: 'integer',
        minimum: 1,
        description:
          'The epoch on which the request is based. It is rejected if anything but scheduled epochs has changed the cluster since.',
      },
      dryRun: flag('Checks the change, and does not make it.'),
      allowWeaker: flag(
        'Accept a migration that weakens guarantees or loses data, as listed in the `losses` of the plan.',
      ),
    },
    [
      'dryRun',
      'config',
      'members',
      'replaces',
      'addresses',
      'featureVersion',
      'format',
      'store',
      'credentials',
      'fromEpoch',
      'allowWeaker',
    ],
  ),
  MigrationPlan: object(
    'What a migration would do. Planning changes nothing.',
    {
      from: object('The current epoch.', { epoch: count('Epoch number.'), mechanism: text('Mechanism ID.') }),
      to: object('The next epoch.', {
        epoch: count('Epoch number.'),
        mechanism: text('Mechanism ID.'),
        config: CONFIG,
        members: list(text('Node ID.'), 'Sorted by node ID.'),
      }),
      kind: choice(
        ['direct', 'consent', 'refused'],
        '`direct` keeps all guarantees, `consent` loses some and requires `allowWeaker`, and `refused` is not possible.',
      ),
      losses: list(text('Something that the migration gives up.'), 'Empty unless `kind` is `consent`.'),
      data: list(ref('DataLoss'), 'The data on this node that the migration drops or changes.'),
      stoppedOperations: list(text('An operation or a read level.'), 'What the next mechanism does not offer.'),
      askers: count(
        'Minimum number of members that must receive the start request. More than one under the Byzantine fault model.',
      ),
      problems: table(text('Why the member is not ready.'), 'Members that are not ready, by node ID.'),
      possible: flag('Whether the migration can start.'),
      reason: orNull(text('What prevents the migration; null if it is possible.')),
    },
    ['data', 'stoppedOperations'],
  ),
  DataLoss: object(
    'The data of one kind that a migration drops or changes.',
    {
      kind: choice(LOSS_KINDS, 'Concurrent values, typed values, retained events or whole keys.'),
      count: count('How many there are.'),
      examples: list(
        object('A key with the start of its last few values.', {
          key: text('The key.'),
          before: list(text('A value, after its type if it has one.'), 'What the key holds now.'),
          after: list(text('A value.'), 'What it holds after the migration.'),
        }),
        'Up to three keys that the caller may read.',
      ),
      reason: text('Why it is lost, if that does not follow from the kind.'),
    },
    ['reason'],
  ),
  Migrated: object(
    'The epoch in which the cluster now runs.',
    {
      epoch: count('Epoch number.'),
      mechanism: text('Mechanism ID.'),
      effect: choice(
        ['migrated', 'unchanged', 'planned'],
        '`unchanged` means that the cluster already matched the target. A dry run has `planned` instead of `migrated`, and names the epoch that would begin.',
      ),
      savedTo: text('The backup on this node of the data that the migration dropped or changed, if there was any.'),
      unchecked: list(
        text('Member ID.'),
        'The members that were unreachable, and so were not checked, if there were any.',
      ),
      unready: list(text('Member ID.'), 'The new members that do not serve clients yet, if there are any.'),
    },
    ['savedTo', 'unchecked', 'unready'],
  ),
  Event: object('An event on this node.', {
    number: count('Sequence number, starting at 1 each time the node starts.'),
    at: moment('Time of the event.'),
    id: text('Stable event ID, such as `leader.changed` or `peer.lost`.'),
    level: choice(['info', 'warn', 'error'], 'Severity.'),
    text: text('One-sentence description.'),
    facts: { type: 'object', description: 'Machine-readable details. The fields depend on `id`.' },
  }),
  Events: object('The recent events.', { events: list(ref('Event'), 'Oldest first.') }),
  Activity: object('Activity in the last five minutes.', {
    seconds: list(
      object('Activity in one second.', {
        at: moment('Start of the second.'),
        decisions: count('Decisions delivered on this node.'),
        proposals: count('Proposals answered by this node.'),
        median: orNull(amount('Median proposal latency, in seconds.')),
        p99: orNull(amount('99th percentile of proposal latency, in seconds.')),
      }),
      'Oldest first.',
    ),
  }),
};
