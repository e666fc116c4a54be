import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { forgetCluster, openClusterFile } from '../../src/datadir/cluster-file.ts';

const members = ['a', 'b'].map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
const clusterOf = (digit: string) => ({
  clusterId: digit.repeat(32),
  storageId: 'i',
  epoch: 1,
  mechanism: 'raft',
  members,
});
const forgotten = { clusterId: '1'.repeat(32), members: ['a', 'b'] };

function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-cluster-file-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'cluster.json');
}

it('keeps a forgotten cluster beside the next one, also if it is forgotten twice', async () => {
  const path = newPath();
  await (await openClusterFile(path, true)).write(clusterOf('1'));
  await forgetCluster(path);
  await forgetCluster(path);
  const file = await openClusterFile(path, true);
  expect([file.found, file.forgotten]).toEqual([null, forgotten]);

  await file.write(clusterOf('2'));
  const next = await openClusterFile(path, true);
  expect([next.found, next.forgotten]).toEqual([clusterOf('2'), forgotten]);
});

it('stores the storage ID under its released name', async () => {
  const path = newPath();
  await (await openClusterFile(path, true)).write(clusterOf('1'));
  const stored = { clusterId: '1'.repeat(32), incarnation: 'i', epoch: 1, mechanism: 'raft', members };
  expect(readFileSync(path, 'utf8')).toBe(`${JSON.stringify(stored, null, 2)}\n`);
});

it('does not take a damaged cluster for a forgotten one', async () => {
  const path = newPath();
  writeFileSync(path, JSON.stringify({ ...clusterOf('2'), incarnation: 'i', epoch: 'x', forgotten }));
  await expect(openClusterFile(path, true)).rejects.toMatchObject({ code: codes.storageCorrupt });
});
