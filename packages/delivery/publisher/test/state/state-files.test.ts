// @module-tag slow
import { appendFileSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { canonicalJson, toUtf8, type JsonValue } from '@hypersync/base';
import { createRegistryServer, fsck } from '@hypersync/registry';
import { expect, onTestFinished, test } from 'vitest';
import { artifactOf, readState, STATE_PATH, type CatalogState } from '../../src/tree/catalog-state.ts';
import { findForgedPage } from '../../src/tree/npm-metadata.ts';
import { publishedVendor } from '../published-vendor.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, readTree, type VendorBox } from '../test-vendor.ts';
import { storeState, withLongHistory } from './long-history.ts';

const GOSSIP = '@hypersync/mechanism-gossip';
const VERSIONS = `.publish/versions/${GOSSIP}`;

const inTree = ({ workspace }: VendorBox, path: string): string => join(workspace.paths.tree, path);
const stateOf = ({ workspace }: VendorBox): CatalogState => readState(workspace.paths.tree, workspace.vendor);

async function succeed(vendor: VendorBox, ...args: readonly string[]): Promise<void> {
  const { code, stderr } = await runSigning(vendor, ...args);
  expect(code, stderr).toBe(0);
}

async function release(vendor: VendorBox, version: string): Promise<void> {
  vendor.clock.set(vendor.clock.now() + 60_000);
  await vendor.build(version, ['gossip']);
  await succeed(vendor, 'publish');
}

async function changedBy(vendor: VendorBox, action: () => Promise<void>): Promise<readonly string[]> {
  const before = readTree(vendor.workspace.paths.tree);
  await action();
  return [...readTree(vendor.workspace.paths.tree)].flatMap(([path, text]) => (before.get(path) === text ? [] : path));
}

test('the single file of earlier releases opens at any size, and the next change splits it without loss', async () => {
  const vendor = await publishedVendor({});
  await release(vendor, '1.1.0');
  const single = canonicalJson(stateOf(vendor) as unknown as JsonValue);
  for (const folder of ['versions', 'releases']) rmSync(inTree(vendor, `.publish/${folder}`), { recursive: true });
  writeFileSync(inTree(vendor, STATE_PATH), single.padEnd(65 * 2 ** 20));
  await succeed(vendor, 'publish', '--renew');

  expect(stateOf(vendor)).toEqual(JSON.parse(single));
  const head = readFileSync(inTree(vendor, STATE_PATH), 'utf8');
  // Earlier publishers refuse any version but 1.
  expect(JSON.parse(head).schemaVersion).toBe(2);
  expect(Object.keys(JSON.parse(head).packages[GOSSIP])).toEqual(['1.1.0']);
  expect(head.split('\n')).toContain('  "release": 2,');
});

test('a state that lacks a part is refused, and a changed version is refused when it is used', async () => {
  const vendor = await publishedVendor({});
  await release(vendor, '1.1.0');
  for (const path of [`${VERSIONS}.json`, '.publish/releases/0000.json']) {
    const intact = readFileSync(inTree(vendor, path));
    writeFileSync(inTree(vendor, path), path.includes('releases') ? '[]' : '{}');
    expect(() => stateOf(vendor)).toThrow(`${path} is damaged`);
    rmSync(inTree(vendor, path));
    expect(() => stateOf(vendor)).toThrow(`${path} is missing`);
    writeFileSync(inTree(vendor, path), intact);
  }
  appendFileSync(inTree(vendor, `${VERSIONS}/1.0.0.json`), '\n');
  const old = artifactOf(stateOf(vendor), GOSSIP, '1.0.0');
  expect(old.stage).toBe('stable');
  expect(() => old.signedBy).toThrow('1.0.0.json is damaged');
});

test('with a long history, a change touches few files, and the registry serves every version', async () => {
  const vendor = await publishedVendor({});
  const { workspace, clock } = vendor;
  storeState(workspace.paths.tree, withLongHistory(workspace, 110));
  await release(vendor, '1.1.0');
  // Neither file is needed, so neither may be read.
  const unread = [
    inTree(vendor, `${VERSIONS}/0.0.9.json`),
    join(workspace.paths.builds, 'mechanism-gossip-0.0.9.json'),
  ];
  const intact = unread.map((path) => readFileSync(path));
  for (const path of unread) writeFileSync(path, '{');
  const changed = await changedBy(vendor, () => release(vendor, '1.2.0'));
  expect(changed.filter((path) => /^\.publish|packument/.test(path)).sort()).toEqual([
    STATE_PATH,
    '.publish/changes/2030-01.jsonl',
    '.publish/releases/0002.json',
    `${VERSIONS}.json`,
    `${VERSIONS}/1.1.0.json`,
    `packages/${GOSSIP}/packument.json`,
  ]);
  unread.forEach((path, index) => writeFileSync(path, intact[index]!));
  await succeed(vendor, 'recall', 'gossip@0.0.7', '--level', 'block', '--reason', 'loses writes');

  const server = await createRegistryServer({ tree: workspace.paths.tree, clock });
  onTestFinished(() => server.close());
  const url = await server.listen();
  const packument = (await (await fetch(`${url}/${GOSSIP}`)).json()) as Record<string, object>;
  expect(Object.keys(packument).filter((key) => key.startsWith('_'))).toEqual(['_id']);
  expect(Object.keys(packument['versions']!)).toHaveLength(111);
  expect(packument['time']).toMatchObject({ '1.0.0': new Date(NOW).toISOString() });
  for (const path of [
    `${GOSSIP}/-/mechanism-gossip-1.0.0.tgz`,
    '-/hypersync/bundles/mechanism-gossip-1.0.0.sigstore.json',
  ])
    expect((await fetch(`${url}/${path}`)).status, path).toBe(200);

  const forged = (): string | undefined => findForgedPage(stateOf(vendor), workspace, () => toUtf8(''));
  expect(forged()).toBeUndefined();
  appendFileSync(inTree(vendor, `packages/${GOSSIP}/packument-0.json`), ' ');
  expect(forged()).toBe(`packages/${GOSSIP}/packument-0.json`);
});

test('superseded metadata leaves the tree, and recover still sees a fork', async () => {
  const vendor = await publishedVendor({});
  const { directory, paths } = vendor.workspace;
  cpSync(directory, join(vendor.box, 'backup'), { recursive: true });
  for (let round = 0; round < 20; round++)
    await succeed(vendor, 'recall', 'gossip@1.0.0', '--level', 'hidden', '--reason', `round ${round}`);
  const count = (folder: string, suffix: string): number =>
    readdirSync(inTree(vendor, folder)).filter((name) => name.endsWith(suffix)).length;
  expect([count('tuf/metadata', '.snapshot.json'), count('tuf/targets', '.revocations.json')]).toEqual([10, 10]);
  expect((await fsck(paths.tree, vendor.clock)).faults).toEqual([]);

  const backup = ['--workspace', join(vendor.box, 'backup')];
  await succeed(vendor, 'recall', 'crdt@1.0.0', '--level', 'hidden', '--reason', 'a fork', ...backup);
  expect((await runSigning(vendor, 'recover', '--from', paths.tree, ...backup)).stderr).toContain('different contents');
});

test('each change records who made it, and no served file does', async () => {
  const job = { GITHUB_SERVER_URL: 'https://git.acme.example', GITHUB_REPOSITORY: 'acme/vendor', GITHUB_RUN_ID: '7' };
  const vendor = await publishedVendor({ ...job, GITHUB_ACTOR: 'alice' });
  await release(vendor, '1.1.0');
  const env = { PATH: process.env['PATH'], GIT_AUTHOR_NAME: 'Bob', GIT_AUTHOR_EMAIL: 'bob@acme.example' };
  await succeed({ ...vendor, workspace: { ...vendor.workspace, env } }, 'channel', 'set', 'lts', '1');

  const alice = 'alice (https://git.acme.example/acme/vendor/actions/runs/7)';
  expect((await runCli(vendor, ['release', 'log', '--output', 'json'])).json()['changes']).toMatchObject([
    { command: null, releases: [1] },
    { command: 'publish', releases: [2], publishedBy: alice, time: '2030-01-01T00:01:00Z' },
    { command: 'channel set', publishedBy: 'Bob <bob@acme.example>', details: ['Channel lts: release 1'] },
  ]);
  expect((await runCli(vendor, ['release', 'list'])).stdout).toContain(`gossip 1.0.0 -> 1.1.0; by ${alice}`);
  const served = readTree(vendor.workspace.paths.tree, (path) => path.startsWith('.publish/'));
  expect([...served.values()].filter((text) => text.includes('acme/vendor'))).toEqual([]);
});
