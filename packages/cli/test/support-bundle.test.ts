import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openApi } from '@hypersync/api';
import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { catalog, hostWith } from '../../runtime/api/test/running.ts';
import { program } from './program.ts';

let folder = '';
beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'hypersync bundle '))));
afterAll(() => rmSync(folder, { recursive: true }));

it('a support bundle works with an expired license, and omits the licensee and passwords', async () => {
  const plain = await hostWith('raft');
  const dates = { issuedAt: 0, notBefore: 0, expires: Date.UTC(2025, 0, 2), graceDays: 0, sequence: 1, floor: 0 };
  const license = { customer: 'Globex', serial: 's-4711', tier: 'pro', nodes: 0, ...dates };
  const host: Host = { ...plain, limits: { ...plain.limits, license } };
  const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens: null });
  const configuration = join(folder, 'node.yaml');
  const collector = 'https://ops:hunter%402@otel.example:4318/v1/traces?api-key=4f1c';
  const lines = [
    'consensus:',
    '  node_id: n1',
    `  traces_endpoint: ${collector}`,
    '  security: { tls_enabled: false }',
    '  protocol: { type: raft }',
  ];
  writeFileSync(configuration, lines.join('\n'));
  const file = join(folder, 'bundle.json');
  const argv = ['support-bundle', '--out', file, '--config', configuration, '--api', api.address];
  expect(await program(Promise.resolve(host), ...argv)).toMatchObject({ code: 0 });
  await api.close();
  const text = readFileSync(file, 'utf8');
  expect(JSON.parse(text)).toMatchObject({
    configuration: { nodeId: 'n1', tracesEndpoint: 'https://redacted@otel.example:4318/v1/traces?redacted' },
    installation: { generation: 1, tier: 'pro' },
    node: { license: { customer: 'redacted', serial: 'redacted', expires: '2025-01-02T00:00:00.000Z' } },
    cluster: { missing: expect.stringContaining('HS-2311') },
  });
  expect(text).not.toMatch(/Globex|4711|ops|hunter|4f1c/);
});

it('a support bundle never overwrites a file, and does not report that as a full disk', async () => {
  const file = join(folder, 'there');
  writeFileSync(file, 'mine');
  const { code, err } = await program(null, 'support-bundle', '--out', file);
  expect([code, readFileSync(file, 'utf8')]).toEqual([73, 'mine']);
  expect(err).toContain('HS-1009');
});
