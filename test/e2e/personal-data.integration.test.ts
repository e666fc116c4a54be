import { appendFileSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it, onTestFinished } from 'vitest';
import { programWith } from '../../packages/cli/test/program.ts';
import {
  decodeEntries,
  ENTRY_BYTES,
  hashSubject,
} from '../../packages/runtime/compliance/src/personal-data/key-entry.ts';
import { runOf } from '../world/member.ts';
import { blocksOf, runScript } from './harness/manual.ts';
import { NodeHost } from './harness/nodes.ts';
import type { Run } from './harness/vendor.ts';

const PAGE = 'packages/docs/applications/personal-data.md';
const ALICE = 'alice@example.com';

/** Returns the files below a folder that contain any of the needles, as they are or in hex or base64. */
function filesWith(folder: string, needles: readonly (string | Uint8Array)[]): string[] {
  const forms = needles.flatMap((needle) => {
    const bytes = Buffer.from(needle);
    return [bytes, bytes.toString('hex'), bytes.toString('base64').slice(0, -4)];
  });
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => forms.some((form) => readFileSync(path).includes(form)));
}

it('erases a subject from every file, across a lost key file, a stopped member and an old backup', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const configurations = await host.configure('cluster', { ids: ['n1', 'n2', 'n3'] });
  const dataDir = (i: number): string => join(dirname(configurations[i]!), 'data');
  const envOf = (i: number) => ({ CONSENSUS_DATA_DIR: dataDir(i), CONSENSUS_RECORD: 'true' });
  for (const path of configurations) appendFileSync(path, blocksOf(PAGE, 'Enable it', 'yaml')[0]!);
  const nodes = await Promise.all(configurations.map((path, i) => host.serve(path, envOf(i))));
  const variablesOf = (i: number) => {
    const { api } = nodes[i]!.first;
    return { ...envOf(i), CONSENSUS_CONFIG: configurations[i]!, HYPERSYNC_API: api, API: api };
  };
  const followManual = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await runScript(host, script, variablesOf(0));
    expect(code, stderr).toBe(0);
    return stdout;
  };
  /** Runs a command line in this process. */
  const shell = async (line: string, i = 0): Promise<Run> => {
    const machine = { env: variablesOf(i), cwd: host.folder, clock: systemClock, random: systemRandom };
    return runOf(await programWith(machine, null, ...line.split(' ').slice(1)));
  };
  const succeed = async (line: string, i = 0) => {
    const result = await shell(line, i);
    expect(result.code, result.stderr).toBe(0);
    if (line.endsWith('--output json')) checkOutput(result.json);
    return result;
  };
  const keysOf = async (i: number) => (await succeed('hypersync personal-data status --output json', i)).json.keys;
  await succeed('hypersync status --wait 60');
  for (const i of [0, 1, 2]) await expect.poll(() => keysOf(i)).toMatchObject({ complete: true });

  const [commands, requests] = blocksOf(PAGE, 'Store, export and erase');
  expect(await followManual(commands!)).toMatch(/12 Harbour Road.*billing address: 15 B.*All members have confirmed/s);
  expect(await followManual(requests!)).toContain('Trieste');
  expect(JSON.parse(readFileSync(join(host.folder, 'alice.json'), 'utf8'))).toMatchObject({
    subject: ALICE,
    values: [{ value: '12 Harbour Road' }, { value: 'sailing', expiresAt: expect.any(String) }],
  });
  for (const bad of [`erase ${ALICE}`, `put ${ALICE} Billing a b`, `retention ${ALICE} soon`])
    expect((await shell(`hypersync personal-data ${bad}`)).stderr).toMatch(/^error HS-(1002|2661)/);
  // The file is saved, although the data keys have no backup.
  expect((await shell('hypersync snapshot save cluster/old.snapshot')).code).toBe(78);

  const keyFile = (i: number): string => join(dataDir(i), 'personal-data/keys');
  const secrets = decodeEntries(readFileSync(keyFile(0)).subarray(ENTRY_BYTES)).flatMap((key) =>
    key.state === 'live' && key.subjectHash === hashSubject(ALICE) ? [key.secret] : [],
  );
  const cluster = join(host.folder, 'cluster');
  await nodes[1]!.end('SIGKILL');
  rmSync(keyFile(1));
  nodes[1] = await host.serve(configurations[1]!, envOf(1));
  await expect.poll(() => keysOf(1)).toMatchObject({ complete: true, liveKeys: 2, destroyedKeys: 1 });
  expect(filesWith(cluster, secrets).sort()).toEqual([0, 1, 2].map(keyFile));

  const logs = nodes.map(({ log }) => log);
  await nodes[2]!.end('SIGKILL');
  const erasure = await shell(`hypersync personal-data erase ${ALICE} --yes --output json`, 1);
  expect(erasure).toMatchObject({ code: 83, json: { keyIds: [expect.any(String)], unconfirmed: ['n3'] } });
  await succeed('hypersync snapshot restore cluster/old.snapshot --exact');
  nodes[2] = await host.serve(configurations[2]!, envOf(2));
  await expect.poll(() => keysOf(2)).toMatchObject({ liveKeys: 1, destroyedKeys: 2 });
  expect((await shell(`hypersync personal-data get ${ALICE} billing address`, 2)).code).toBe(66);
  expect((await succeed('hypersync personal-data get bob@example.com billing address', 2)).stdout).toContain('Trieste');
  const count = 'hypersync read hypersync/personal/ --prefix --count';
  await expect.poll(async () => (await shell(count)).stdout.trim()).toBe('1');

  await succeed('hypersync snapshot verify cluster/old.snapshot', 1);
  await succeed('hypersync audit verify', 1);
  for (const node of nodes) await node.end('SIGTERM');
  expect(filesWith(cluster, [...secrets, ALICE, '12 Harbour Road', 'Trieste'])).toEqual([]);
  expect(JSON.stringify(logs)).not.toContain(ALICE);
  expect(filesWith(join(dataDir(1), 'audit'), erasure.json.keyIds)).toHaveLength(1);
});
