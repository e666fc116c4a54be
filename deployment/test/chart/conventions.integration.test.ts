import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { chartFiles } from '../../chart-files.ts';
import { CHART, outputOf, PACKAGE_DIR } from '../programs.ts';
import { copyChart, objectsIn, scratchFolder, template } from './rendering.ts';
import { ALL_VALUES } from './values.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
}

const DIGEST = `sha256:${'a'.repeat(64)}`;

describe("the chart's files", () => {
  it('are those of their sources', () => {
    const stale = [...chartFiles()].filter(([path, text]) => readFileSync(join(PACKAGE_DIR, path), 'utf8') !== text);
    expect(
      stale.map(([path]) => path),
      'Run npm run docs.',
    ).toEqual([]);
    expect(globSync('generated/*.json', { cwd: CHART })).toHaveLength(chartFiles().size - 1);
  });

  it('describe every value of the schema in the README', () => {
    const namesIn = ({ properties }: Schema, prefix: string): readonly string[] =>
      Object.entries(properties!).flatMap(([key, one]) =>
        one.properties === undefined ? [prefix + key] : namesIn(one, `${prefix}${key}.`),
      );
    const rows = readFileSync(join(CHART, 'README.md'), 'utf8').match(/(?<=^\| `)[\w.]+/gm)!;
    const schema = JSON.parse(readFileSync(join(CHART, 'values.schema.json'), 'utf8')) as Schema;
    // A parent chart sets these two.
    expect([...rows, 'global', 'enabled'].sort()).toEqual(namesIn(schema, '').toSorted());
  });
});

describe("the chart's objects", () => {
  it.each([
    [{ digest: DIGEST }, `hypersync@${DIGEST}`],
    [{ tag: `1@${DIGEST}` }, `hypersync:1@${DIGEST}`],
    [{ repository: `localhost:5000/a@${DIGEST}` }, `localhost:5000/a@${DIGEST}`],
    [{ repository: 'a@sha256', tag: DIGEST.slice(7) }, `a@${DIGEST}`],
  ])('pin every container with %j', (image, reference) => {
    expect(new Set(template({ ...ALL_VALUES, image }).match(/(?<=^ +image: ").*(?=")/gm))).toEqual(
      new Set([reference]),
    );
  });

  it("name the chart in their labels, but not in their pods', and include no test without a cluster", () => {
    const objects = objectsIn(template({}));
    for (const { metadata, spec } of objects) {
      expect(metadata.labels).toMatchObject({ 'app.kubernetes.io/managed-by': 'Helm' });
      expect(metadata.labels['helm.sh/chart']).toBe(`hypersync-${metadata.labels['app.kubernetes.io/version']}`);
      expect(spec?.template?.metadata.labels ?? {}).not.toHaveProperty(['helm.sh/chart']);
      expect(metadata.annotations ?? {}).not.toHaveProperty(['helm.sh/hook']);
    }
  });

  it('have names of their own that Kubernetes accepts, also for two long names that start alike', () => {
    const values = { ...ALL_VALUES, podMonitor: { enabled: true }, prometheusRule: { enabled: true } };
    const objects = ['b', 'c'].flatMap((end) =>
      objectsIn(template({ ...values, fullnameOverride: 'a'.repeat(51) + end })),
    );
    expect(new Set(objects.map(({ kind, metadata }) => kind + metadata.name)).size).toBe(objects.length);
    const longest: Record<string, number> = { CronJob: 52, StatefulSet: 52, Job: 63, Service: 63 };
    for (const { kind, metadata } of objects)
      expect(metadata.name.length, kind).toBeLessThanOrEqual(longest[kind] ?? 253);
  });

  it("include a test pod that has a client's token, and is no member", () => {
    const folder = copyChart('.');
    writeFileSync(join(folder, 'templates/test.yaml'), '{{ include "hypersync.testPod" . }}');
    const podFor = (values: object) => objectsIn(template(values, folder, '--show-only=templates/test.yaml'))[0];
    const { metadata, spec } = podFor({ clients: { admin: 'none', shop: 'write' } });
    expect(metadata.labels['app.kubernetes.io/name']).toBe('hypersync-test');
    expect(spec.volumes[0].secret.secretName).toBe('hs-client-shop');
    expect(spec.containers[0].args[0]).toBe('https://hs-client.ours.svc:8443');
    expect(podFor({ identitiesSecret: 'own' }).spec).not.toHaveProperty('volumes');
  });
});

describe("the chart's notes", () => {
  const notes = (values: object): string =>
    outputOf(['helm', 'install', 'hs', CHART, '--dry-run=client', '--values=-'], JSON.stringify(values))
      .split('\nNOTES:\n')
      .at(-1)!;

  it('say whether backups are taken, and from which one a new cluster starts', () => {
    expect(notes({})).toContain('No backups are taken');
    expect(notes({ backups: ALL_VALUES.backups })).toMatch(
      /go to s3:\S+ every 1d.\nA new cluster starts from the newest/,
    );
  });
});

describe("the chart's monitoring", () => {
  const render = (values: object) => objectsIn(template(values, CHART, '--show-only=templates/monitoring.yaml'));
  const prometheusRule = { enabled: true };

  /** Checks which alerts fire after 40 minutes. */
  function expectAlerts(values: object, series: Readonly<Record<string, string>>, names: readonly string[]): void {
    const folder = scratchFolder();
    writeFileSync(join(folder, 'rules.json'), JSON.stringify(render({ prometheusRule, ...values })[0].spec));
    const firing = {
      expr: 'count by (alertname, cluster, namespace) (ALERTS{alertstate="firing"})',
      eval_time: '40m',
      exp_samples: names.map((name) => ({
        labels: `{alertname="HyperSync${name}",cluster="ours/hs",namespace="ours"}`,
        value: 1,
      })),
    };
    const inputs = Object.entries(series).map(([name, samples]) => ({ series: name, values: samples }));
    const tests = [{ interval: '1m', input_series: inputs, promql_expr_test: [firing] }];
    writeFileSync(join(folder, 'test.json'), JSON.stringify({ rule_files: ['rules.json'], tests }));
    outputOf(['promtool', 'test', 'rules', join(folder, 'test.json')]);
  }

  const [OURS, OTHER] = ['ours/hs', 'theirs/hs'].map((name) => `{job="hypersync",cluster="${name}",instance="hs-0"}`);

  it('alerts while its own members are absent, unless the cluster is stopped', () => {
    const other = { [`up${OTHER}`]: '1x40', [`hypersync_ready${OTHER}`]: '0x40' };
    expectAlerts({}, other, ['ClusterDown']);
    expectAlerts({ replicas: 0 }, other, []);
  });

  it('alerts if the backups that it asks for are not scheduled', () => {
    const healthy = { [`up${OURS}`]: '1x40', [`hypersync_members${OURS}`]: '1x40' };
    expectAlerts({}, healthy, []);
    expectAlerts({ backups: ALL_VALUES.backups }, healthy, ['BackupsNotScheduled']);
  });

  it('selects its own cluster in every query', () => {
    const { groups } = render({ prometheusRule, backups: ALL_VALUES.backups })[0].spec;
    for (const { expr } of groups.flatMap(({ rules }: { rules: unknown[] }) => rules)) {
      const rest = expr.replaceAll(/\w+\{cluster="ours\/hs"[^}]*\}|\b(by|on|without|ignoring) \(.*?\)|\w+ ?\(/g, '');
      expect(rest).not.toMatch(/_|\bup\b/);
    }
  });

  it('gives each release a dashboard with its own file, UID and title', () => {
    const identities = ['a', 'b'].flatMap((fullnameOverride) => {
      const [{ data, metadata }] = render({ fullnameOverride, grafanaDashboard: { enabled: true } });
      const [[file, text]] = Object.entries(data) as [[string, string]];
      const { uid, title, templating } = JSON.parse(text);
      expect(metadata.labels.grafana_dashboard).toBe('1');
      expect(templating.list).toContainEqual(expect.objectContaining({ query: `ours/${fullnameOverride}` }));
      return [file, uid, title];
    });
    expect(new Set(identities).size).toBe(6);
  });
});
