/** @file The source of grafana-dashboard.json, so that the compiler holds it against Grafana's schema. `npm run docs` writes it. */
import { writeFileSync } from 'node:fs';
import type * as Grafana from '@grafana/schema';
import { DATASOURCE, layOut, series, stat, type Json, type Line, type Query } from './panels.ts';

const NODE = '{{instance}}';
const TO_PEER = '{{instance}} to {{peer}}';
const DAY = 86_400;

const of = (metric: string): string => `${metric}{instance=~"$instance"}`;
const rate = (metric: string): string => `rate(${of(metric)}[$__rate_interval])`;
const increase = (metric: string): string => `increase(${of(metric)}[$__rate_interval])`;
const quantiles = (histogram: string): readonly Query[] => [
  [`histogram_quantile(0.5, ${rate(`${histogram}_bucket`)})`, `${NODE} median`],
  [`histogram_quantile(0.99, ${rate(`${histogram}_bucket`)})`, `${NODE} 99 %`],
];

const NOW = [
  stat('More may fail', [`min(${of('hypersync_quorum_failure_tolerance')})`, 'members'], {
    description: 'As the node sees it that sees the fewest. Below 0 nothing is decided.',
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
    description: 'Each node says whether it leads; two at once for a moment means that one has not heard yet.',
    text: 'name',
    without: 'nobody now',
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
  'The cluster',
  { height: 4, panels: NOW },
  {
    height: 8,
    panels: [
      series('Decisions a second', [[rate('hypersync_decisions_total'), NODE]], {
        unit: 'ops',
        description: 'Every node delivers every decision.',
      }),
      series(
        'Proposals a second, by how they ended',
        [[`sum by (outcome) (${rate('hypersync_proposals_total')})`, '{{outcome}}']],
        { unit: 'ops', description: 'Unanswered ones may still take effect.' },
      ),
    ],
  },
  {
    height: 8,
    panels: [
      series('Commit latency', quantiles('hypersync_commit_duration_seconds'), {
        unit: 's',
        description: 'From a proposal to its answer.',
      }),
      series('Read latency', quantiles('hypersync_read_duration_seconds'), { unit: 's' }),
    ],
  },
  'Leadership and epochs',
  {
    height: 7,
    panels: [
      series('Term or view', [[of('hypersync_term'), NODE]], { description: 'Grows when leadership may change.' }),
      series('Changes of leader', [[increase('hypersync_leader_changes_total'), NODE]], {
        description: 'Where members take turns, they are many.',
      }),
      series(
        'Members not yet in the epoch',
        [
          [of('hypersync_migration_lag_members'), NODE],
          [of('hypersync_migration_active'), `${NODE} migrates`],
        ],
        { description: 'More than 0 only during a migration.' },
      ),
    ],
  },
];

const MEMBERS: readonly Line[] = [
  'Members',
  {
    height: 8,
    panels: [
      series('Suspicion (phi; 8 is suspect)', [[of('hypersync_peer_suspicion_phi'), `${NODE} of {{peer}}`]], {
        description: 'Of the failure detector.',
      }),
      series('Round trip', [[of('hypersync_peer_round_trip_seconds'), TO_PEER]], { unit: 's' }),
    ],
  },
  {
    height: 7,
    panels: [
      series('Sent to members', [[`sum by (instance) (${rate('hypersync_peer_sent_bytes_total')})`, NODE]], {
        unit: 'Bps',
      }),
      series('Waiting to leave', [[of('hypersync_peer_queued_bytes'), TO_PEER]], { unit: 'bytes' }),
      series(
        'Dropped messages a second',
        [
          [rate('hypersync_peer_dropped_messages_total'), TO_PEER],
          [rate('hypersync_inbox_dropped_messages_total'), `${NODE} inbox`],
        ],
        { unit: 'ops', description: 'Mechanisms repeat what they need.' },
      ),
    ],
  },
  'The machine',
  {
    height: 7,
    panels: [
      series('Sync of the log', quantiles('hypersync_storage_sync_duration_seconds'), {
        unit: 's',
        description: 'Every decision waits for it.',
      }),
      series('Memory', [[of('hypersync_process_resident_memory_bytes'), NODE]], { unit: 'bytes' }),
      series('CPU', [[rate('hypersync_process_cpu_seconds_total'), NODE]], { unit: 'percentunit' }),
    ],
  },
];

const DANGERS: readonly Line[] = [
  'Where members may lie',
  {
    height: 7,
    panels: [
      series('Contradictions and other misbehaviour', [
        [increase('fork_detector_forks_detected_total'), `${NODE} provable`],
        [increase('hypersync_misbehaviour_total'), `${NODE} reported`],
      ]),
      series('Bad signatures a second', [[rate('multisig_signatures_rejected_total'), NODE]], { unit: 'ops' }),
      series('Agreement asked for', [[of('adaptive_quorum_threshold'), NODE]], {
        unit: 'percentunit',
        description: 'Two thirds always suffice in the end.',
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
      stat('License', [`${of('hypersync_license_expiry_timestamp_seconds')} - time()`, NODE], {
        description: 'A running cluster goes on without one.',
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

/** The first three keys are the Prometheus data source's own. Not each new term: where members take turns, that is every moment. */
const EPOCHS: Json<Grafana.AnnotationQuery> & { expr: string; titleFormat: string; step: string } = {
  expr: `max(changes(${of('hypersync_epoch')}[1m])) > 0`,
  titleFormat: 'Another epoch',
  step: '30s',
  name: 'Migrations',
  datasource: DATASOURCE,
  enable: true,
  iconColor: 'blue',
};

export const dashboard: Json<Grafana.Dashboard> = {
  title: 'HyperSync',
  uid: 'hypersync',
  description: 'A cluster and its nodes. Every query uses names that a node exports under /metrics.',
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
      {
        name: 'instance',
        label: 'Node',
        type: 'query',
        datasource: DATASOURCE,
        query: { query: 'label_values(hypersync_generation_info, instance)', refId: 'instance' },
        refresh: 2,
        includeAll: true,
        multi: true,
        allValue: '.*',
        current: { text: 'All', value: '$__all' },
        sort: 1,
      },
    ],
  },
  links: [],
  panels: layOut([...CLUSTER, ...MEMBERS, ...DANGERS]),
};

if (import.meta.main)
  writeFileSync(new URL('grafana-dashboard.json', import.meta.url), `${JSON.stringify(dashboard, null, 2)}\n`);
