import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { GovernanceReport } from '../../../packages/runtime/host/src/index.ts';
import { configureInProcess } from '../conformance/cluster.ts';
import { blocksOf, runScript } from '../harness/manual.ts';
import { NodeHost, type Served } from '../harness/nodes.ts';

const PAGE = 'packages/docs/operations/governance.md';
const IDS = ['n1', 'n2', 'n3', 'n4'];

const PROOF_PAGE = 'packages/docs/operations/verifying-certificates.md';
const COPY = { recursive: true, dereference: true };
const RECEIPT = `
import { readFileSync, writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { connect } from '@hypersync/runtime/client';
import { isProven } from './verify.mjs';
const [action, address] = process.argv.slice(2);
if (action === 'write') {
  const [ca, certificate, key] = ['ca.crt', 'clients/app/client.crt', 'clients/app/client.key'].map((name) => readFileSync('cluster/' + name, 'utf8'));
  const client = connect({ addresses: [address], credentials: { ca, certificate, key } });
  writeFileSync('receipt', serialize(await client.propose('payment', '100')));
  client.close();
} else {
  const asJson = ['command.json', 'rest.json'].map((file) => JSON.parse(readFileSync(file, 'utf8')));
  for (const receipt of [deserialize(readFileSync('receipt')), ...asJson])
    console.log(await isProven('epochs.json', 'payment', '100', receipt), await isProven('epochs.json', 'payment', '900', receipt));
}`;

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host.remove());

/** Starts a node, and writes the port that its API got into its configuration, where commands look for it. */
async function serve(path: string): Promise<Served> {
  const served = await host.serve(path);
  onTestFinished(async () => {
    await served.end('SIGKILL');
  });
  const others = readFileSync(path, 'utf8').replace(/^ {2}api_address:.*\n/m, '');
  writeFileSync(path, `${others}  api_address: "${new URL(served.first.api).host}"\n`);
  return served;
}

const statusOf = async (path: string): Promise<GovernanceReport> =>
  (await host.hypersync('governance', 'status', '--config', path)).json as GovernanceReport;

it('runs the example of the manual, and refuses bad input without a change', async () => {
  const paths = await host.configure('cluster', { ids: IDS, mechanism: 'pbft' });
  const [served] = await Promise.all(paths.map(serve));
  const at = ['--config', paths[0]!];
  const codeOf = async (...args: string[]): Promise<unknown> =>
    ((await host.hypersync('governance', ...args, ...at)).json as { error?: { code: string } }).error?.code;
  await host.hypersync('status', '--wait', '60', ...at);
  expect(await codeOf('stake', 'n1', '5000')).toBe('HS-2601');

  const ran = await runScript(host, blocksOf(PAGE, 'Enable it in a running cluster')[0]!);
  expect(ran).toMatchObject({ code: 0, stdout: expect.stringMatching(/^3 +n2 +deposited +4000$/m) });
  expect(ran.stdout).toMatch(/^n2 +5000 .* 25\.0% +no +-$/m);
  expect(await codeOf('stake', 'n1', '999')).toBe('HS-2602');
  expect(await codeOf('stake', 'n1', '0')).toBe('HS-2602');
  expect(await codeOf('enable', '--minimum-stake', '2000')).toBe('HS-2602');
  expect(await codeOf('stake', 'n1', 'much')).toBe('HS-1002');
  expect(await statusOf(paths[0]!)).toMatchObject({ epoch: 4, state: 'active', settings: { epochSeconds: 600 } });
  const audit = readFileSync(join(paths[0]!, '../data/audit/000000000001.ndjson'), 'utf8');
  expect(audit).toMatch(/epoch\.began.*"publicKey":"\w{64}","weight":250000/);

  // A write is proved after its epoch has ended and its weights no longer apply.
  for (const [name, path] of Object.entries({ runtime: 'runtime', 'mechanism-pbft': 'plugins/pbft' }))
    cpSync(join(host.folder, 'root/current', path), join(host.folder, 'node_modules/@hypersync', name), COPY);
  writeFileSync(join(host.folder, 'verify.mjs'), blocksOf(PROOF_PAGE, "Verify with a mechanism's package", 'js')[0]!);
  writeFileSync(join(host.folder, 'receipt.mjs'), RECEIPT);
  const steps = [
    `node receipt.mjs write ${/client_address: "(.*)"/.exec(readFileSync(paths[0]!, 'utf8'))![1]}`,
    'hypersync propose payment 100 --output json --config cluster/n1/node.yaml > command.json',
    `curl --fail -H 'content-type: application/json' -d '{"key": "payment", "value": "100"}' ${served!.first.api}/v1/proposals > rest.json`,
    'hypersync governance disable --yes --config cluster/n1/node.yaml',
    blocksOf(PROOF_PAGE, 'Export the record')[0],
    'node receipt.mjs verify',
  ];
  expect(await runScript(host, steps.join('\n'))).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^(true false\n){3}$/m),
  });
});

it('a new cluster is governed from its start with the settings of the manual', async () => {
  const running = (await configureInProcess(4, 'tendermint')).slice(1);
  const settings = blocksOf(PAGE, 'Enable it in a new cluster', 'yaml')[0]!.replaceAll(/^(?=.)/gm, '  ');
  for (const { configuration } of running) appendFileSync(configuration, settings);
  await Promise.all(running.map((member) => member.start()));
  expect(await running[0]!.cli('governance status')).toMatchObject({
    state: 'active',
    threat: { level: 'normal' },
    forks: [],
    members: IDS.map((id) => ({ id, isMember: true, stake: 1000 })),
  });
});
