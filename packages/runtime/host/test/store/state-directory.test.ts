// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readDurable, writeDurably } from '@hypersync/storage';
import { IS_LONG } from '../../../../../test/strict.ts';
import type { CreateNodeOptions } from '../../src/create-node.ts';
import { durableStorage, readStoredEpoch } from '../../src/datadir/durable-storage.ts';
import type { Node } from '../../src/node/node.ts';
import type { Host } from '../../src/plugins/host.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';
import { fill, intactKeys, singleNode, startOldNode, stateIn } from '../single-node.ts';

const KEYS = 10;
const folder = mkdtempSync(join(tmpdir(), 'hypersync state '));
let host: Host;
beforeAll(async () => {
  host = await fixtureHost([await realMechanism('raft')]);
});
afterAll(() => rmSync(folder, { recursive: true }));

async function withNode<T>(dataDir: string, use: (node: Node) => Promise<T>, more: Partial<CreateNodeOptions> = {}) {
  const node = await (await singleNode(host, dataDir, more)).start();
  try {
    return await use(node);
  } finally {
    await node.stop({ drainMs: 0 });
  }
}

/** Returns a copy of a data directory that is filled once for each feature version. */
async function filledDirectory(name: string, featureVersion: number): Promise<string> {
  const template = join(folder, `template-${featureVersion}`);
  if (!existsSync(template)) {
    const node = await (featureVersion < 5
      ? startOldNode(host, template, featureVersion)
      : (await singleNode(host, template)).start());
    await fill(node, KEYS);
    await node.stop({ drainMs: 0 });
  }
  const dataDir = join(folder, name);
  cpSync(template, dataDir, { recursive: true });
  return dataDir;
}

const recover = async (dataDir: string) => (await singleNode(host, dataDir)).recover();
const ownerOf = async (dataDir: string) => Buffer.from((await readDurable(join(dataDir, 'node'), 256))!).toString();

it('the owner file holds only the ID, as release 0.1.0 requires, until the feature version is raised', async () => {
  const dataDir = await filledDirectory('marked', 1);
  expect(await ownerOf(dataDir)).toBe('a');
  await withNode(dataDir, intactKeys);
  const owner = await ownerOf(dataDir);
  expect(owner).toMatch(/newer HyperSync release.*feature version 5/);
  await expect(durableStorage(dataDir, 'b')).rejects.toThrow('belongs to node "a", not to node "b"');
  await writeDurably(join(dataDir, 'node'), Buffer.from(owner.replace('5', '99')));
  await expect(durableStorage(dataDir, 'a')).rejects.toMatchObject({ code: 'HS-2025' });
});

it.for([1, 2, 4])(
  'a node at feature version %i saves files from which it can start again, and raises',
  async (version) => {
    const dataDir = await filledDirectory(`raised-${version}`, version);
    const backup = join(dataDir, 'before-raise');
    await withNode(dataDir, async (node) => {
      await node.propose({ key: 'k0', value: 'after the raise' });
      expect([node.epoch.featureVersion, await intactKeys(node)]).toEqual([5, KEYS - 1]);
    });
    expect((await readStoredEpoch(backup, 'a'))?.featureVersion ?? 1).toBe(version);

    // These are the steps in the manual.
    for (const name of ['epochs', 'state', 'checkpointed'])
      rmSync(join(dataDir, name), { recursive: true, force: true });
    rmSync(`${dataDir}.cluster.json`, { force: true });
    cpSync(backup, dataDir, { recursive: true });
    expect(await withNode(dataDir, intactKeys)).toBe(KEYS);
  },
);

it('an old feature version in the configuration founds no cluster, but is harmless to an existing one', async () => {
  const refusal = { code: 'HS-1007', hint: expect.stringContaining('feature_version') };
  await expect(withNode(join(folder, 'new'), intactKeys, { featureVersion: 4 })).rejects.toMatchObject(refusal);
  expect(await withNode(await filledDirectory('configured', 4), intactKeys, { featureVersion: 4 })).toBe(KEYS);
});

it('a recovery continues with the store, and keeps the old checkpoints as hard links', async () => {
  const dataDir = await filledDirectory('recovered', 5);
  await withNode(dataDir, (node) => node.store.execute({ type: 'grant', lease: 7, ttlSeconds: 600 }));
  const files = readdirSync(stateIn(dataDir)).filter((name) => !name.startsWith('index'));
  await recover(dataDir);
  const kept = join(dataDir, 'before-recovery/1/state');
  expect(files.length).toBeGreaterThan(2);
  expect(files.map((name) => statSync(join(kept, name)).nlink)).toEqual(files.map(() => 2));
  await withNode(dataDir, async (node) => {
    expect(await intactKeys(node)).toBe(KEYS);
    expect(node.store.status).toMatchObject({ keys: KEYS, leases: 1 });
    expect(node.store.status?.revision).toBeGreaterThan(2 ** 30);
  });
});

it('a recovery works if the majority was lost while the feature version was being raised', async () => {
  const dataDir = await filledDirectory('half-raised', 1);
  const obstacle = join(dataDir, 'epochs/2/begin.new');
  mkdirSync(obstacle, { recursive: true });
  await withNode(dataDir, (node) => expect.poll(() => node.member.sealed, { timeout: 20_000 }).toBe(true));
  rmSync(obstacle, { recursive: true });
  await recover(dataDir);
  expect(await withNode(dataDir, intactKeys)).toBe(KEYS);
});

it('a recovery refuses a member whose state directory is gone', async () => {
  const dataDir = await filledDirectory('gone', 1);
  await withNode(dataDir, intactKeys);
  rmSync(stateIn(dataDir), { recursive: true });
  await expect(recover(dataDir)).rejects.toMatchObject({ code: 'HS-2024', message: expect.stringContaining('state') });
  expect(readdirSync(join(dataDir, 'epochs')).at(-1)).toBe('2');
});

it('a node does not start without a file of its checkpoint, and rebuilds a damaged index', async () => {
  const dataDir = await filledDirectory('damaged', 5);
  writeFileSync(join(stateIn(dataDir), 'index.sqlite'), 'not a database');
  expect(await withNode(dataDir, intactKeys)).toBe(KEYS);
  for (const name of readdirSync(stateIn(dataDir))) if (name.length === 64) rmSync(join(stateIn(dataDir), name));
  await expect(withNode(dataDir, intactKeys)).rejects.toMatchObject({ code: 'HS-2024' });
});

it('a member whose state directory was deleted fetches it from the others', { tags: ['slow'] }, async () => {
  const dataDir = join(folder, 'refetched');
  await using running = await startNodes({
    host,
    mechanism: 'raft',
    nodes: 3,
    each: (id) => (id === 'n3' ? { dataDir } : {}),
  });
  const [first, , third] = running.nodes as [Node, Node, Node];
  await fill(first, KEYS);
  await expect.poll(() => readdirSync(stateIn(dataDir))).toContain('index.sqlite');
  await third.stop();
  rmSync(stateIn(dataDir), { recursive: true });
  expect(await intactKeys(await running.startAgain('n3'))).toBe(KEYS);
});

it('a process that is killed during the conversion loses nothing', { tags: ['slow'], timeout: 300_000 }, async () => {
  const original = await filledDirectory('original', 1);
  const script = fileURLToPath(new URL('../recovery/killed-conversion.ts', import.meta.url));
  let step = 0;
  for (let isKilled = true; isKilled;) {
    // The scheduled run tries every step, and other runs every third.
    step += IS_LONG || step === 0 ? 1 : 3;
    const dataDir = join(folder, `step-${step}`);
    cpSync(original, dataDir, { recursive: true });
    const child = spawn(process.execPath, [script, dataDir, String(step)], { stdio: 'inherit' });
    const [code, signal] = (await once(child, 'exit')) as [number | null, string | null];
    isKilled = signal === 'SIGKILL';
    expect(code, `step ${step}`).toBe(isKilled ? null : 0);
    await withNode(dataDir, async (node) => {
      expect([await intactKeys(node), node.store.status?.keys], `step ${step}`).toEqual([KEYS, KEYS]);
    });
    rmSync(dataDir, { recursive: true });
  }
  expect(step).toBeGreaterThan(7);
});
