/**
 * @file Narrows the alerts and the dashboard to one cluster, for the Helm chart. Its templates replace `@CLUSTER@` with
 * the label that the PodMonitor gives the members.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { dashboard } from './dashboard.ts';

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: { readonly summary: string; readonly description: string };
}

interface Group {
  readonly name: string;
  readonly rules: readonly Rule[];
}

const CLUSTER = '@CLUSTER@';
const SELECTOR = /\b((?:hypersync|fork_detector)_\w+|up)\b(?:\{([^}]*)\})?/g;

/** The chart knows that its cluster should exist, so this holds through an outage of any length. */
const CLUSTER_DOWN = 'absent(up{job="hypersync"}) or max by (job, cluster) (up{job="hypersync"}) == 0';

/** Without a schedule, the other alerts on backups have no series. Only the chart knows that there should be one. */
const BACKUPS_NOT_SCHEDULED: Rule = {
  alert: 'HyperSyncBackupsNotScheduled',
  expr: 'group by (job, cluster) (hypersync_members) unless group by (job, cluster) (hypersync_backup_interval_seconds)',
  for: '30m',
  labels: { severity: 'critical' },
  annotations: {
    summary: '{{ $labels.cluster }} takes no backups',
    description: 'backups.to is set, but no member has a schedule. The log of the container backups gives the cause.',
  },
};

function forOneCluster(rule: Rule): Rule {
  const expr = (rule.alert === 'HyperSyncClusterDown' ? CLUSTER_DOWN : rule.expr).replaceAll(
    SELECTOR,
    (_, metric: string, matchers?: string) => `${metric}{cluster="${CLUSTER}"${matchers ? `,${matchers}` : ''}}`,
  );
  return { ...rule, expr };
}

/** Returns the groups of a PrometheusRule. The chart runs no federation, so it has no alerts for one. */
export function chartAlerts(): { readonly groups: readonly Group[] } {
  const source = readFileSync(join(import.meta.dirname, 'alerts.yaml'), 'utf8');
  const { groups } = parse(source) as { readonly groups: readonly Group[] };
  return {
    groups: groups
      .filter(({ name }) => name !== 'hypersync-federation')
      .map(({ name, rules }) => ({
        name,
        rules: [...rules, ...(name === 'hypersync-backups' ? [BACKUPS_NOT_SCHEDULED] : [])].map(forOneCluster),
      })),
  };
}

/** Returns the dashboard. Grafana needs a title and a UID that no other has, so the chart also replaces `@UID@`. */
export function chartDashboard(): object {
  const list = dashboard.templating!.list!.map((variable) =>
    variable.name === 'cluster' ? { name: 'cluster', type: 'constant', query: CLUSTER, hide: 2 } : variable,
  );
  return { ...dashboard, title: `${dashboard.title} ${CLUSTER}`, uid: '@UID@', templating: { list } };
}
