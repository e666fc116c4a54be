/**
 * @file The source of grafana-dashboard.json, type-checked against Grafana's schema. The set-up writes the JSON.
 */
/* oxlint-disable typescript/no-unsafe-enum-assignment -- only the schema's types are imported, so enums are numbers */
import type * as Grafana from '@grafana/schema';
import { DATASOURCE, layOut, series, stat, type Json, type Line, type Query } from './panels.ts';

const NODE = '{{instance}}';
const TO_PEER = '{{instance}} to {{peer}}';
const DAY = 86_400;

const of = (metric: string): string => `${metric}{cluster=~"$cluster",instance=~"$instance"}`;
const rate = (metric: string): string => `rate(${of(metric)}[$__rate_interval])`;
const increase = (metric: string): string => `increase(${of(metric)}[$__rate_interval])`;
const quantiles = (histogram: string): readonly Query[] => [
  [`histogram_quantile(0.5, ${rate(`${histogram}_bucket`)})`, `${NODE} median`],
  [`histogram_quantile(0.99, ${rate(`${histogram}_bucket`)})`, `${NODE} p99`],
];

const NOW = [
  stat('Remaining fault tolerance', [`min(${of('hypersync_quorum_failure_tolerance')})`, 'members'], {
    description:
      'Additional member failures that the cluster tolerates, as the minimum over all nodes. Below 0, there is no quorum.',
    steps: [
      { color: 'red', value: null },
      { color: 'orange', value: 0 },
      { color: 'green', value: 1 },
    ],
  }),
  stat('Nodes ready', [`sum(${of('hypersync_ready')})`, 'nodes'], {
    description: 'Nodes whose mechanism can make progress.',
  }),
  stat('Leader', [`${of('hypersync_leader')} == 1`, NODE], {
    description: 'Nodes that report being the leader. Two may appear briefly during a leader change.',
    text: 'name',
    without: 'no leader',
  }),
  stat('Mechanism', [`count by (mechanism, version) (${of('hypersync_node_info')})`, '{{mechanism}} {{version}}'], {
    text: 'name',
  }),
  stat('Epoch', [`max(${of('hypersync_epoch')})`, 'epoch']),
  stat(
    'Installed',
    [`count by (tier, release) (${of('hypersync_generation_info')})`, '{{tier}}, release {{release}}'],
    { text: 'name' },
  ),
];

const CLUSTER: readonly Line[] = [
  'Cluster',
  { height: 4, panels: NOW },
  {
    height: 8,
    panels: [
      series('Decisions per second', [[rate('hypersync_decisions_total'), NODE]], {
        unit: 'ops',
        description: 'Every node delivers every decision.',
      }),
      series(
        'Proposals per second, by outcome',
        [[`sum by (outcome) (${rate('hypersync_proposals_total')})`, '{{outcome}}']],
        { unit: 'ops', description: 'Unanswered proposals timed out and may still be applied.' },
      ),
    ],
  },
  {
    height: 8,
    panels: [
      series('Commit latency', quantiles('hypersync_commit_duration_seconds'), {
        unit: 's',
        description: 'Time from receiving a proposal to responding.',
      }),
      series('Read latency', quantiles('hypersync_read_duration_seconds'), { unit: 's' }),
    ],
  },
  {
    height: 7,
    panels: [
      series(
        'State size and quota',
        [
          [of('hypersync_state_size_bytes'), NODE],
          [of('hypersync_state_disk_bytes'), `${NODE} on disk`],
          [`min(${of('hypersync_state_quota_bytes')})`, 'quota'],
        ],
        { unit: 'bytes', description: 'Writes that would grow the state beyond the quota are refused.' },
      ),
      stat('Unrepaired damage', [`sum(${of('hypersync_state_unrepaired')})`, 'findings']),
      stat('Feature version', [`min(${of('hypersync_feature_version')})`, 'version']),
    ],
  },
  'Leadership and epochs',
  {
    height: 7,
    panels: [
      series('Term or view', [[of('hypersync_term'), NODE]], {
        description: 'Increases with each election or view change.',
      }),
      series('Leader changes', [[increase('hypersync_leader_changes_total'), NODE]], {
        description: 'Frequent changes are normal for mechanisms that rotate the leader.',
      }),
      series(
        'Members not yet in the epoch',
        [
          [of('hypersync_migration_lag_members'), NODE],
          [of('hypersync_migration_active'), `${NODE} migrating`],
        ],
        { description: 'Above 0 only during a migration.' },
      ),
    ],
  },
];

const MEMBERS: readonly Line[] = [
  'Members',
  {
    height: 8,
    panels: [
      series('Failure detector suspicion (phi)', [[of('hypersync_peer_suspicion_phi'), `${NODE} of {{peer}}`]], {
        description: 'A peer is suspected at phi 8 or above.',
      }),
      series('Round-trip time', [[of('hypersync_peer_round_trip_seconds'), TO_PEER]], { unit: 's' }),
    ],
  },
  {
    height: 7,
    panels: [
      series('Traffic sent to peers', [[`sum by (instance) (${rate('hypersync_peer_sent_bytes_total')})`, NODE]], {
        unit: 'Bps',
      }),
      series('Send queue size', [[of('hypersync_peer_queued_bytes'), TO_PEER]], { unit: 'bytes' }),
      series(
        'Dropped messages per second',
        [
          [rate('hypersync_peer_dropped_messages_total'), TO_PEER],
          [rate('hypersync_inbox_dropped_messages_total'), `${NODE} inbox`],
        ],
        { unit: 'ops', description: 'Mechanisms retransmit dropped messages as needed.' },
      ),
    ],
  },
  'Resources',
  {
    height: 7,
    panels: [
      series('Log fsync latency', quantiles('hypersync_storage_sync_duration_seconds'), {
        unit: 's',
        description: 'Every commit waits for fsync.',
      }),
      series('Memory', [[of('hypersync_process_resident_memory_bytes'), NODE]], { unit: 'bytes' }),
      series('CPU', [[rate('hypersync_process_cpu_seconds_total'), NODE]], { unit: 'percentunit' }),
    ],
  },
];

const UPGRADES: readonly Line[] = [
  'Upgrades',
  {
    height: 7,
    panels: [
      stat('Latest upgrade', [`max by (state) (${of('hypersync_upgrade_state')}) == 1`, '{{state}}'], {
        text: 'name',
        without: 'none',
      }),
      series('Release', [[of('hypersync_release'), NODE]], { unit: 'none' }),
      series(
        'Obstacles to upgrades',
        [
          [`1 - ${of('hypersync_updater_connected')}`, `${NODE} without updater`],
          [`max(${of('hypersync_upgrade_blocked')})`, 'unattended upgrade blocked'],
          [`max(${of('hypersync_upgrade_stuck')})`, 'upgrade stuck'],
        ],
        {
          description: 'Each is 1 while it holds. Nodes in Kubernetes, Compose and the cloud modules need no updater.',
        },
      ),
    ],
  },
];

const SECURITY: readonly Line[] = [
  'Byzantine faults',
  {
    height: 7,
    panels: [
      series('Equivocation and other misbehavior', [
        [increase('fork_detector_forks_detected_total'), `${NODE} provable`],
        [increase('hypersync_misbehaviour_total'), `${NODE} reported`],
      ]),
      series('Rejected signatures per second', [[rate('hypersync_signatures_rejected_total'), NODE]], { unit: 'ops' }),
      series('Adaptive quorum threshold', [[of('adaptive_quorum_threshold'), NODE]], {
        unit: 'percentunit',
        description:
          'Share of the voting weight that a certificate waits for. It falls back to two thirds after a timeout.',
      }),
    ],
  },
  'Expiry',
  {
    height: 5,
    panels: [
      stat(
        'Certificates',
        [`${of('hypersync_certificate_expiry_timestamp_seconds')} - time()`, `${NODE} {{certificate}}`],
        {
          unit: 's',
          steps: [
            { color: 'red', value: null },
            { color: 'orange', value: 14 * DAY },
            { color: 'green', value: 30 * DAY },
          ],
        },
      ),
      stat(
        'Age of the last backup',
        [`time() - (${of('hypersync_backup_last_success_timestamp_seconds')} > 0)`, NODE],
        {
          description: 'The last verified scheduled backup of each member.',
          unit: 's',
          without: 'none',
        },
      ),
      stat('License', [`${of('hypersync_license_expiry_timestamp_seconds')} - time()`, NODE], {
        description: 'A running cluster keeps working after its license expires.',
        unit: 's',
        without: 'none',
        steps: [
          { color: 'orange', value: null },
          { color: 'green', value: 30 * DAY },
        ],
      }),
    ],
  },
];

/**
 * Marks each new epoch. Terms are not marked, because they change constantly under leader rotation. The first three
 * keys are specific to the Prometheus data source.
 */
const EPOCHS: Json<Grafana.AnnotationQuery> & { expr: string; titleFormat: string; step: string } = {
  expr: `max(changes(${of('hypersync_epoch')}[1m])) > 0`,
  titleFormat: 'New epoch',
  step: '30s',
  name: 'Migrations',
  datasource: DATASOURCE,
  enable: true,
  iconColor: 'blue',
};

/** A variable that selects values of a label. "All" also matches series without that label. */
const choiceOf = (name: string, label: string, selector: string): Json<Grafana.VariableModel> => ({
  name,
  label,
  type: 'query',
  datasource: DATASOURCE,
  query: { query: `label_values(${selector}, ${name})`, refId: name },
  refresh: 2,
  includeAll: true,
  multi: true,
  allValue: '.*',
  current: { text: 'All', value: '$__all' },
  sort: 1,
});

export const dashboard: Json<Grafana.Dashboard> = {
  title: 'HyperSync',
  uid: 'hypersync',
  description: 'Health and performance of a HyperSync cluster, from the metrics that its nodes export at /metrics.',
  tags: ['hypersync'],
  schemaVersion: 39,
  version: 1,
  editable: true,
  graphTooltip: 1,
  refresh: '10s',
  time: { from: 'now-1h', to: 'now' },
  timezone: 'browser',
  annotations: { list: [EPOCHS] },
  templating: {
    list: [
      { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus', refresh: 1, hide: 0 },
      choiceOf('cluster', 'Cluster', 'hypersync_generation_info'),
      choiceOf('instance', 'Node', 'hypersync_generation_info{cluster=~"$cluster"}'),
    ],
  },
  links: [],
  panels: layOut([...CLUSTER, ...MEMBERS, ...UPGRADES, ...SECURITY]),
};
