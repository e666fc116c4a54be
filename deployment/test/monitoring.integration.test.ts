import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CASES, MONITORING, queries } from './monitoring-files.ts';

const run = (...args: string[]) => spawnSync('promtool', args, { cwd: MONITORING, encoding: 'utf8' });

it('the alerts pass their promtool tests', () => {
  const [checked, tested] = [run('check', 'rules', 'alerts.yaml'), run('test', 'rules', ...CASES)];
  expect([checked.status, tested.status], `${checked.stderr}${tested.stdout}${tested.stderr}`).toEqual([0, 0]);
});

it('the queries of the dashboard are valid PromQL', () => {
  const folder = mkdtempSync(join(tmpdir(), 'queries-'));
  const rules = queries.map((query, i) => ({
    record: `query:${i}`,
    expr: query.replaceAll('$__rate_interval', '5m'),
  }));
  // JSON is YAML.
  writeFileSync(join(folder, 'queries.yaml'), JSON.stringify({ groups: [{ name: 'dashboard', rules }] }));
  const { status, stderr } = run('check', 'rules', join(folder, 'queries.yaml'));
  rmSync(folder, { recursive: true });
  expect([status, stderr]).toEqual([0, '']);
});
