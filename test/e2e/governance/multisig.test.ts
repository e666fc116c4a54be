import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it, onTestFinished } from 'vitest';
import { blocksOf, runScript } from '../harness/manual.ts';
import { NodeHost } from '../harness/nodes.ts';

const PAGE = 'packages/docs/operations/multi-signatures.md';

it('certifies epochs and checkpoints with ML-DSA-87, as the manual shows', { tags: ['slow'] }, async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const configurations = await host.configure('cluster', { ids: ['n1', 'n2', 'n3', 'n4'], mechanism: 'pbft' });
  const shell = (script: string, env = {}) => runScript(host, script, env);
  const [keygen] = blocksOf(PAGE, 'Enable them');
  expect((await shell(keygen!)).code).toBe(0);
  expect((await shell('hypersync multisig keygen n1 cluster/n1/ml-dsa.key')).stderr).toContain('was not changed');
  for (const path of configurations) appendFileSync(path, blocksOf(PAGE, 'Enable them', 'yaml')[0]!);
  const swapped = 'cp -r cluster swapped; cp cluster/n2/ml-dsa.key swapped/n1; hypersync validate swapped/n1/node.yaml';
  expect((await shell(swapped)).stderr).toMatch(/HS-2680.*does not list the public key/s);

  const dataDir = (path: string): string => join(dirname(path), 'data');
  const nodes = await Promise.all(
    configurations.map((path) => host.serve(path, { CONSENSUS_DATA_DIR: dataDir(path) })),
  );
  const folder = join(dataDir(configurations[0]!), 'certificates');
  await expect.poll(() => existsSync(join(folder, 'epoch-1.json')), { timeout: 60_000 }).toBe(true);
  const [verify] = blocksOf(PAGE, 'Verify a certificate');
  expect((await shell(verify!)).stdout).toMatch(/^The certificate of epoch 1 is valid\.\n[34] of 4 members/);
  const signed = JSON.parse(readFileSync(join(folder, 'epoch-1.json'), 'utf8')) as object;
  writeFileSync(join(host.folder, 'unsigned.json'), JSON.stringify({ ...signed, aggregate: '' }));
  expect((await shell('hypersync multisig verify unsigned.json --members cluster/members.txt')).code).toBe(80);
  const forged = await shell(`sed -i 's/"epoch": 1/"epoch": 2/' cluster/n1/data/certificates/epoch-1.json; ${verify}`);
  expect(forged.code).toBe(80);

  await nodes[3]!.end('SIGTERM');
  const body = JSON.stringify({ key: 'large', value: 'x'.repeat(500_000) });
  const { api } = nodes[0]!.first;
  const checkpoint = (): string | undefined => readdirSync(folder).find((name) => /^checkpoint-.*json$/.test(name));
  const write = () =>
    fetch(`${api}/v1/proposals`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  await expect.poll(() => write().then(checkpoint), { timeout: 90_000, interval: 100 }).toBeDefined();
  const check = `hypersync multisig verify "${join(folder, checkpoint()!)}" --members cluster/members.txt`;
  const { json } = await shell(`${check} --output json`);
  checkOutput(json);
  expect(json).toMatchObject({ statement: { type: 'checkpoint' }, signers: ['n1', 'n2', 'n3'], confidence: 'normal' });
  expect((await shell(`${check} --confidence elevated`)).code).toBe(80);
  const metrics = await (await fetch(`${api}/metrics`)).text();
  expect(Number(/^multisig_aggregations_completed_total (\d+)/m.exec(metrics)?.[1])).toBeGreaterThanOrEqual(2);
  expect(metrics).toMatch(/^multisig_signatures_rejected_total 0$/m);

  await shell(`sed -i '/^n4 /d' cluster/members.txt`);
  const statusAfterWrites = async (): Promise<string> => {
    for (let i = 0; i < 5; i++) await write();
    return (await shell(`hypersync status --api ${api}`)).stdout;
  };
  await expect
    .poll(statusAfterWrites, { timeout: 90_000 })
    .toMatch(/Multi-signatures have stopped\..*node "n4"\. Give the members file/);
  checkOutput((await shell(`hypersync status --api ${api} --output json`)).json);
});
