import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { CASES, dashboard, queries, read } from './monitoring-files.ts';

const { groups } = parse(read('alerts.yaml')) as {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string; readonly expr: string }[] }[];
};
const alerts = groups.flatMap(({ rules }) => rules);

interface AlertCases {
  readonly input_series: readonly { readonly series: string }[];
  readonly alert_rule_test: readonly { readonly alertname: string; readonly exp_alerts: readonly object[] }[];
}

/** What a running node exports: a test of the host holds this page against one. */
const exported = new Set(
  [...read('../../packages/docs/reference/metrics.md').matchAll(/^\| `(\w+)` \| (\w+)/gm)].flatMap(
    ([, name = '', type]) =>
      type === 'histogram' ? ['_bucket', '_sum', '_count'].map((suffix) => `${name}${suffix}`) : [name],
  ),
);
/** The federation's tests compare these names with a running forge and agent. */
const isFederation = (name: string): boolean => name.startsWith('hypersync_federation_');
const namesIn = (text: string): readonly string[] =>
  text.match(/\b(hypersync|weighted_voting|adaptive_quorum|multisig|fork_detector)_\w+/g) ?? [];

describe('monitoring', () => {
  it('queries only metrics that nodes export', () => {
    const variables = dashboard.templating.list.map(({ query }) => JSON.stringify(query));
    const asked = [...alerts.map(({ expr }) => expr), ...queries, ...variables].flatMap(namesIn);
    expect(asked.length).toBeGreaterThan(40);
    expect(asked.filter((name) => !exported.has(name) && !isFederation(name))).toEqual([]);
  });

  it('has a dashboard with one selectable data source and no overlapping panels', () => {
    const { panels } = dashboard;
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
    const fixed = panels.flatMap(({ datasource, targets = [] }) => [
      datasource,
      ...targets.map((one) => one.datasource),
    ]);
    expect(fixed.filter((source) => source !== undefined && source.uid !== '${datasource}')).toEqual([]);
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, i) => `${x + (i % w)}/${y + Math.floor(i / w)}`),
    );
    expect(new Set(cells).size).toBe(cells.length);
    expect(panels.every(({ gridPos: { x, w } }) => x + w <= 24)).toBe(true);
  });

  it("has a scrape example that uses HTTPS and the cluster's CA", () => {
    const [, example = ''] = /```yaml\n(rule_files.*?)```/s.exec(read('../README.md')) ?? [];
    const { scrape_configs: jobs } = parse(example) as {
      readonly scrape_configs: readonly {
        readonly scheme: string;
        readonly tls_config?: { readonly ca_file: string };
      }[];
    };
    expect(jobs.map(({ scheme, tls_config: tls }) => [scheme, tls?.ca_file])).toEqual([
      ['https', expect.stringMatching(/ca\.crt$/)],
    ]);
  });

  it('tests every alert when it fires, just before it fires, and with series near its threshold', () => {
    const tests = CASES.flatMap((file) => (parse(read(file)) as { readonly tests: readonly AlertCases[] }).tests);
    const isTried = ({ alert, expr }: (typeof alerts)[number]): boolean =>
      tests.some(({ input_series: inputs, alert_rule_test: cases }) => {
        const expected = cases.filter(({ alertname }) => alertname === alert).map(({ exp_alerts }) => exp_alerts);
        const near = inputs.flatMap(({ series }) => /^(\w+)\{.*="near"/.exec(series)?.[1] ?? []);
        return (
          expected.some(({ length }) => length > 0) &&
          expected.some(({ length }) => length === 0) &&
          near.some((name) => expr.includes(name)) &&
          !JSON.stringify(expected).includes('"near"')
        );
      });
    expect(alerts.filter((rule) => !isTried(rule)).map(({ alert }) => alert)).toEqual([]);
    expect(read('../README.md')).toContain(`${alerts.length} alerts`);
  });
});
