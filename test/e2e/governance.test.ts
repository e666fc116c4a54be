import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { GovernanceReport } from '../../packages/runtime/host/src/index.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { blocksOf, runScript } from './harness/manual.ts';
import { NodeHost, type Served } from './harness/nodes.ts';

const PAGE = 'packages/docs/operations/governance.md';
const IDS = ['n1', 'n2', 'n3', 'n4'];
const PATIENTLY = { timeout: 90_000, interval: 500 };

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host.remove());

/** Starts a node, and writes the port that its API got into its configuration, where commands look for it. */
async function serve(path: string): Promise<Served> {
  const served = await host.serve(path);
  onTestFinished(async () => void (await served.end('SIGKILL')));
  const others = readFileSync(path, 'utf8').replace(/^ {2}api_address:.*\n/m, '');
  writeFileSync(path, `${others}  api_address: "${new URL(served.first.api).host}"\n`);
  return served;
}

const statusOf = async (path: string): Promise<GovernanceReport> =>
  (await host.hypersync('governance', 'status', '--config', path)).json as GovernanceReport;

it('runs the example of the manual, and refuses bad input without a change', async () => {
  const paths = await host.configure('cluster', { ids: IDS, mechanism: 'pbft' });
  await Promise.all(paths.map(serve));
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
});

it('detects, slashes and expels an equivocating process, and keeps committing', { tags: ['slow'] }, async () => {
  const [faulty, ...paths] = (await host.configure('attacked', { ids: IDS, mechanism: 'tendermint' })) as [
    string,
    string,
    string,
    string,
  ];
  const settings = blocksOf(PAGE, 'Enable it in a new cluster', 'yaml')[0]!.replaceAll(/^(?=.)/gm, '  ');
  for (const path of paths) appendFileSync(path, settings);
  const honest = await Promise.all(paths.map(serve));
  const ask = async (path: string): Promise<string> => (await fetch(new URL(path, honest[0]!.first.api))).text();
  expect(await statusOf(paths[0])).toMatchObject({ state: 'active', threat: { level: 'normal' }, forks: [] });

  const { config } = JSON.parse(await ask('/v1/cluster/mechanism')) as { config: object };
  const program = fileURLToPath(new URL('equivocating-node.ts', import.meta.url));
  const attacker = new BackgroundProcess(process.execPath, [program, faulty, JSON.stringify(config)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void attacker.child.kill('SIGKILL'));
  await attacker.firstLine();
  const epochAfterWrite = async (): Promise<number> => {
    await host.hypersync('propose', 'key', 'before', '--config', paths[0]);
    return (JSON.parse(await ask('/v1/cluster/governance')) as GovernanceReport).epoch;
  };
  await expect.poll(epochAfterWrite, PATIENTLY).toBe(2);

  expect(await ask('/metrics')).toMatch(/^fork_detector_forks_resolved_total 1$/m);
  await honest[2]!.end('SIGTERM');
  await serve(paths[2]);
  const kept = { isMember: true, stake: 1000, weight: 1 / 3, evidence: [] };
  for (const path of paths)
    await expect
      .poll(() => statusOf(path), PATIENTLY)
      .toMatchObject({
        threat: { level: 'elevated', threshold: 0.75 },
        forks: [{ member: 'n1', epoch: 1, status: 'resolved' }],
        members: [
          kept,
          kept,
          kept,
          { id: 'n1', isMember: false, stake: 500, weight: 0, evidence: [{ isConviction: true }] },
        ],
      });
  const write = async (): Promise<number | null> =>
    (await host.hypersync('propose', 'key', 'after', '--config', paths[2])).code;
  await expect.poll(write, PATIENTLY).toBe(0);
});
