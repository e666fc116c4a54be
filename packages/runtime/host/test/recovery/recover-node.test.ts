// @module-tag slow
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Host } from '../../src/plugins/host.ts';
import { createNode, type CreateNodeOptions, type NewNode } from '../../src/create-node.ts';
import { lockDataFolder } from '../../src/datadir/durable-storage.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync recover-node '));
let host: Host;
let bindAddress: string;
beforeAll(async () => {
  host = await fixtureHost([await realMechanism('raft')]);
  bindAddress = `127.0.0.1:${await freePort()}`;
});
afterAll(() => rmSync(folder, { recursive: true }));

const peersOf = (ids: string) => ids.split('').map((id, i) => ({ id, address: `127.0.0.1:${i + 1}` }));
const make = (dataDir: string, more: Partial<CreateNodeOptions> = {}): NewNode =>
  createNode({
    host,
    nodeId: 'a',
    bindAddress,
    peers: peersOf('bc'),
    mechanism: 'raft',
    dataDir,
    credentials: null,
    ...more,
  });

/** Creates the data directory of a member whose peers never started. */
async function leftBehind(name: string): Promise<string> {
  const dataDir = join(folder, name);
  await (await make(dataDir).start()).stop({ drainMs: 0 });
  return dataDir;
}

it('a node neither starts nor recovers in a locked data directory', async () => {
  const dataDir = await leftBehind('taken');
  const release = await lockDataFolder(dataDir);
  await expect(make(dataDir).recover()).rejects.toMatchObject({ code: 'HS-2026' });
  await expect(make(dataDir).start()).rejects.toMatchObject({ code: 'HS-2026' });
  release();
  expect(readdirSync(join(dataDir, 'epochs'))).toEqual(['1']);
});

it('a node holds the lock until it stops or fails to start', async () => {
  const dataDir = join(folder, 'own');
  const node = await make(dataDir).start();
  await expect(lockDataFolder(dataDir)).rejects.toMatchObject({ code: 'HS-2026' });
  await node.stop({ drainMs: 0 });
  await node.stop({ drainMs: 0 });
  await expect(make(dataDir, { nodeId: 'z' }).start()).rejects.toMatchObject({ code: 'HS-2051' });
  (await lockDataFolder(dataDir))();
});

it('a recovery is written to the audit log', async () => {
  const dataDir = await leftBehind('audited');
  const { number } = await make(dataDir, { peers: peersOf('de') }).recover();
  const lines = readFileSync(join(dataDir, 'audit/000000000001.ndjson'), 'utf8').trim().split('\n');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { event: 'cluster.recovering', facts: { from: 1, mechanism: 'raft', members: ['a', 'd', 'e'] } },
    { event: 'cluster.recovered', facts: { epoch: number } },
  ]);
});

it('a recovery does not create a missing data directory', async () => {
  await expect(make(join(folder, 'nowhere')).recover()).rejects.toMatchObject({ code: 'HS-2050' });
  expect(existsSync(join(folder, 'nowhere'))).toBe(false);
});

it('the old epoch is kept even if the recovery is interrupted before moving it', async () => {
  const dataDir = await leftBehind('interrupted');
  const kept = join(dataDir, 'before-recovery');
  writeFileSync(kept, 'in the way');
  await expect(make(dataDir, { peers: [] }).recover()).rejects.toMatchObject({ code: 'HS-2027' });
  rmSync(kept);
  const node = await make(dataDir, { peers: [] }).start();
  await expect.poll(() => readdirSync(join(dataDir, 'epochs'))).toEqual([String(node.epoch.number)]);
  await node.stop({ drainMs: 0 });
  expect(readdirSync(join(kept, '1'))).toEqual(expect.arrayContaining(['begin', 'log']));
});

it('a recovery from a member that lagged passes the revisions that it missed, and refuses their watches', async () => {
  const [dataDir, lagging] = [join(folder, 'ahead'), join(folder, 'lagging')];
  const put = { type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(2) } as const;
  const writeThrice = async (): Promise<number> => {
    const node = await make(dataDir, { peers: [] }).start();
    const written = await Promise.all([put, put, put].map((request) => node.store.execute(request)));
    await node.stop({ drainMs: 0 });
    return Math.max(...written.map(({ revision }) => revision));
  };
  const known = await writeThrice();
  cpSync(dataDir, lagging, { recursive: true });
  const issued = await writeThrice();

  await make(lagging, { peers: [] }).recover();
  const node = await make(lagging, { peers: [] }).start();
  try {
    expect((await node.store.execute({ type: 'range', key: put.key })).entries).toMatchObject([{ modRevision: known }]);
    expect((await node.store.execute(put)).revision).toBeGreaterThan(issued);
    await expect(node.store.watch({ key: put.key, revision: issued + 1 }).next()).rejects.toMatchObject({
      code: 'HS-2401',
    });
  } finally {
    await node.stop({ drainMs: 0 });
  }
});
