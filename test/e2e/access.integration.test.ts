import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { blocksOf, runScript } from './harness/manual.ts';
import { NodeHost } from './harness/nodes.ts';

const ACCESS = 'packages/docs/operations/access-policy.md';
const AUDIT = 'packages/docs/operations/audit-log.md';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

/** Writes the configuration of a single node, with the settings that a page adds to `consensus`. */
async function configure(name: string, settings: string): Promise<string> {
  const own = [
    `node_id: n1`,
    `bind_address: 127.0.0.1:${await freePort()}`,
    `client_address: 127.0.0.1:${await freePort()}`,
    `data_dir: ${name}`,
  ];
  const lines = [...own, 'protocol: { type: raft }'].map((line) => `  ${line}\n`);
  writeFileSync(join(host.folder, 'node.yaml'), settings + lines.join(''));
  return join(host.folder, 'node.yaml');
}

async function succeeds(script: string, env: Record<string, string> = {}): Promise<string> {
  const { code, stdout, stderr } = await runScript(host, script, env);
  expect(code, stderr).toBe(0);
  return stdout;
}

it('enforces, explains, reloads and audits the policy of the manual', async () => {
  const [policy, settings] = blocksOf(ACCESS, 'Example', 'yaml') as [string, string];
  const [prepare, use] = blocksOf(ACCESS, 'Example') as [string, string];
  const path = join(host.folder, 'policy.yaml');
  const configuration = await configure('guarded', settings);
  writeFileSync(path, policy);
  await succeeds(prepare);
  const node = await host.serve(configuration);
  const output = await succeeds(use, { HYPERSYNC_API: node.first.api });
  for (const line of blocksOf(ACCESS, 'Example', 'text')[0]!.trim().split('\n'))
    expect(output).toContain(line.split(' (')[0]);
  const headers = { authorization: `Bearer ${readFileSync(join(host.folder, 'shop.token'), 'utf8').trim()}` };
  const status = async () => (await fetch(`${node.first.api}/v1/values/tenants/acme/cart`, { headers })).status;

  writeFileSync(path, policy.replace('effect: deny', 'effect: refuse'));
  await node.until('access.policy-refused');
  expect(await status()).toBe(200);
  const refused = await host.typed(['validate', configuration], {});
  expect([refused.code, refused.stderr]).toEqual([78, expect.stringMatching(/policy\.yaml:\d+:\d+: .*refuse/)]);

  writeFileSync(path, policy);
  appendFileSync(path, '  - { name: frozen, effect: deny, tenants: [acme], actions: ["*"] }\n');
  await expect.poll(status).toBe(403);
  expect(await node.end('SIGTERM')).toBe(0);
  const { json } = await host.hypersync('audit', 'query', '--config', configuration, '--event', 'access.denied');
  expect(json).toMatchObject({ entries: [{ by: 'shop', facts: { rule: 'sealed' } }, { facts: { rule: 'frozen' } }] });
});

it('signs, holds, queries and exports the audit log as the manual shows', async () => {
  const [prepare, use, examine] = blocksOf(AUDIT, 'Example') as [string, string, string];
  const configuration = await configure('audited', blocksOf(AUDIT, 'Example', 'yaml')[0]!);
  expect((await host.typed(['validate', configuration], {})).stderr).toContain('audit.key cannot be read');
  await succeeds(prepare);
  await (await host.serve(configuration)).end('SIGTERM');
  const output = await succeeds(use);
  expect(output).toMatch(
    /matches \d+ signed checkpoints?[^]*case-17: placed[^]*audit\.configured[^]*Wrote \d+ entries/,
  );
  expect(await succeeds(examine)).toMatch(/Proven: entries 1 to \d+[^]*audit\.configured/);
  await (await host.serve(configuration)).end('SIGTERM');
  const { json } = await host.hypersync('audit', 'verify', '--config', configuration);
  expect(json).toMatchObject({ events: { 'audit.hold-placed': 1 } });

  const truncated = await runScript(host, `sed -i '$d' audited/audit/000000000001.ndjson\n${use}`);
  expect([truncated.code, truncated.stderr]).toEqual([80, expect.stringContaining('truncated')]);
});
