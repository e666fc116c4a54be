import type { AuditLog } from '../audit/audit-log.ts';
import type { Node } from '../node/node.ts';
import { reportOf } from '../node/report.ts';
import type { Host } from '../plugins/host.ts';
import { backupMetrics, type BackupFacts } from './backup-metrics.ts';
import { clusterMetrics } from './cluster-metrics.ts';
import { diskMetrics } from './disk-metrics.ts';
import { single, type Family, type Sample } from './family.ts';
import { governanceMetrics } from './governance-metrics.ts';
import { identityMetrics } from './identity-metrics.ts';
import { installationMetrics } from './installation-metrics.ts';
import { integrityMetrics } from './integrity-metrics.ts';
import { personalDataMetrics } from './personal-data-metrics.ts';
import type * as Prometheus from '@prometheus-io/client';
import { runningQuarantines } from './running-quarantines.ts';
import { securityMetrics } from './security-metrics.ts';
import { upgradeMetrics } from './upgrade-metrics.ts';

export interface MetricsOptions {
  readonly host: Host;
  /**
   * Returns PEM certificates by name (`peers`, `api`). It is called on every scrape, because certificates can be
   * reloaded.
   */
  readonly certificates?: () => Readonly<Record<string, string>>;
  readonly audit?: AuditLog;
  /** Returns the state of the host's scheduled backups, or null if it has none. It is called on every scrape. */
  readonly backups?: () => BackupFacts | null;
}

/** Produces a node's Prometheus metrics. They are computed only when scraped. */
export class Metrics {
  readonly #options: MetricsOptions;
  /** The process metrics. Their collection starts with the first scrape. */
  #process: Promise<Prometheus.Registry> | null = null;

  constructor(options: MetricsOptions) {
    this.#options = options;
  }

  /**
   * Returns all metrics in the Prometheus text format (`text/plain; version=0.0.4`).
   *
   * @param node Null while the node is starting.
   */
  async text(node: Node | null): Promise<string> {
    this.#process ??= processMetrics();
    const fixed = await this.#process;
    const { Registry } = await import('@prometheus-io/client');
    const registry = new Registry();
    for (const family of await this.#families(node)) registry.registerMetric(asMetric(family));
    return `${await fixed.metrics()}\n${await registry.metrics()}`;
  }

  async #families(node: Node | null): Promise<readonly Family[]> {
    const { host, certificates, backups, audit = null } = this.#options;
    const installation = [
      ...installationMetrics(
        host,
        certificates?.() ?? {},
        audit,
        node?.isMember === true ? node.epoch.members.length : 0,
      ),
      ...backupMetrics(backups?.() ?? null),
    ];
    if (node === null) return installation;
    if (!node.isMember) return [...installation, ...identityMetrics(node)];
    const quarantined = single(
      'gauge',
      'hypersync_quarantined',
      'Whether the vendor has quarantined the plugin or runtime that this node is running.',
      (await runningQuarantines(host, node)).length > 0,
    );
    const cluster = clusterMetrics(node, await reportOf(node));
    const data = [...(await integrityMetrics(node)), ...(await personalDataMetrics(node))];
    const services = [...upgradeMetrics(node), ...securityMetrics(node), ...this.#governance(node)];
    return [
      ...installation,
      quarantined,
      ...cluster,
      ...identityMetrics(node),
      ...diskMetrics(node),
      ...data,
      ...services,
    ];
  }

  /** Governance metrics exist only under the Byzantine fault model. */
  #governance(node: Node): readonly Family[] {
    return node.descriptor.faults.model === 'byzantine' ? governanceMetrics(node) : [];
  }
}

/**
 * Default metrics of the client library that break Prometheus naming rules: gauges ending in `_total`, and names
 * containing a type.
 */
const MISNAMED_METRICS = [
  'active_handles_total',
  'active_requests_total',
  'active_resources_total',
  'eventloop_utilization_histogram',
  'eventloop_utilization_summary',
];

async function processMetrics(): Promise<Prometheus.Registry> {
  const { collectDefaultMetrics, Registry } = await import('@prometheus-io/client');
  const register = new Registry();
  collectDefaultMetrics({ register, prefix: 'hypersync_', eventLoopUtilizationTimeout: 1000 });
  for (const name of MISNAMED_METRICS) register.removeSingleMetric(`hypersync_nodejs_${name}`);
  return register;
}

/** Wraps a family in the shape that the client library's registry can format. */
function asMetric(family: Family): Prometheus.Metric {
  const { name, help, type, samples } = family;
  const values = samples.flatMap((sample) => valuesOf(name, sample));
  return { name, help, type, get: async () => ({ name, help, type, values }) } as unknown as Prometheus.Metric;
}

function valuesOf(name: string, { labels, value }: Sample): readonly object[] {
  if (typeof value === 'number') return [{ labels, value }];
  const bucket = (le: number | string, count: number): object => ({
    metricName: `${name}_bucket`,
    labels: { ...labels, le },
    value: count,
  });
  return [
    ...value.buckets.map(({ atMost, count }) => bucket(atMost, count)),
    bucket('+Inf', value.count),
    { metricName: `${name}_sum`, labels, value: value.sum },
    { metricName: `${name}_count`, labels, value: value.count },
  ];
}
