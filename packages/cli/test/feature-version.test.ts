// @module-tag slow
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { narrowLeaseId } from '@hypersync/kv-model';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { SnapshotWriter } from '@hypersync/state';
import { hostWith } from '../../runtime/api/test/running.ts';
import { Workspace, type Variables } from './served-nodes.ts';

/** Starts a cluster, and returns functions that run commands on the host of its first node. */
async function clusterOf(ids: readonly string[], mechanism: string, settings: Variables) {
  const space = new Workspace(hostWith(mechanism));
  await space.certify(ids, mechanism);
  const nodes = ids.map((id) => space.serve({ ...space.on(id), ...settings }));
  await Promise.all(nodes.map(({ started }) => started));
  for (const id of ids) await space.succeed(space.on(id), 'status --wait 60');
  const host = space.on(ids[0]!);
  const json = async (line: string): Promise<unknown> => {
    const result: unknown = JSON.parse((await space.succeed(host, `${line} --output json`)).out);
    checkOutput(result);
    return result;
  };
  return { nodes, json, run: (line: string) => space.run(host, line) };
}

const VERSION_1 = { CONSENSUS_FEATURE_VERSION: '1' };

it('raises the feature version only when confirmed, and then changes the quota', async () => {
  const { json, run } = await clusterOf(['a'], 'raft', VERSION_1);
  await json(`propose big ${'x'.repeat(70_000)}`);
  expect((await run('status')).out).toMatch(/0% of its quota of 192 MiB[^]*Every member supports version 4/);
  expect((await run('quota 1GiB')).err).toMatch(/HS-2019[^]*feature-version raise/);
  expect((await run('feature-version raise')).err).toMatch(/HS-1612[^]*cannot be undone[^]*--yes/);
  expect(await json('feature-version')).toMatchObject({ featureVersion: 1, changed: false, reason: null });
  expect(await json('feature-version raise --yes')).toMatchObject({ featureVersion: 4, changed: true });
  expect(await json('feature-version raise --yes')).toMatchObject({ featureVersion: 4, changed: false });

  expect(await json('quota')).toMatchObject({ bytes: 70_019, quotaBytes: 2 ** 31, historyRevisions: 100_000 });
  expect((await run('quota 64KiB')).err).toMatch(/HS-2053[^]*exceeds the new quota of 64 KiB/);
  for (const wrong of ['9GiB', '1KiB', 'lots', '--history 0']) expect((await run(`quota ${wrong}`)).code).toBe(64);
  expect(await json('quota 80KiB')).toMatchObject({ quotaBytes: 81_920 });
  expect(await json('quota --history 5')).toMatchObject({ quotaBytes: 81_920, historyRevisions: 5 });
  expect((await run('status --wait 30')).out).toContain('85% of its quota of 80 KiB. Delete keys');
  expect(await json('status')).toMatchObject({ running: { featureVersion: 4, state: { bytes: 70_019 } } });
}, 60_000);

it('bootstraps with the configured quota and history', async () => {
  const { json } = await clusterOf(['a'], 'raft', { CONSENSUS_STATE_QUOTA: '1.5GiB', CONSENSUS_STATE_HISTORY: '7' });
  expect(await json('quota')).toMatchObject({ quotaBytes: 1.5 * 2 ** 30, historyRevisions: 7 });
}, 30_000);

it('bootstraps with the configured limits on a request, and keeps each when another setting changes', async () => {
  const settings = { CONSENSUS_STATE_REQUEST_SIZE: '2MiB', CONSENSUS_STATE_TXN_OPERATIONS: '500' };
  const { json, run } = await clusterOf(['a'], 'raft', settings);
  expect(await json('quota 1GiB')).toMatchObject({ requestBytes: 2 ** 21, txnOperations: 500 });
  expect(await json('quota --request-size 10MiB')).toMatchObject({ requestBytes: 10 * 2 ** 20, txnOperations: 500 });
  expect((await run('quota --txn-operations 1024')).out).toContain('10 MiB, and a transaction 1024 operations');
  for (const wrong of ['--request-size 11MiB', '--txn-operations 127'])
    expect((await run(`quota ${wrong}`)).code).toBe(64);
}, 30_000);

it('names what a backup has beyond the limits of feature version 2, and restores it after the raise', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hypersync-backups-'));
  const backupWith = (name: string, valueBytes: number, ttlSeconds: number): string => {
    const writer = new SnapshotWriter();
    const position = { class: 'total-order', epoch: 1, index: 1 } as const;
    const head = {
      mechanism: 'raft',
      position,
      at: '2026-01-01T00:00:00.000Z',
      revision: 2,
      leases: { 7: ttlSeconds },
    };
    const entry = { key: Buffer.from(name), value: new Uint8Array(valueBytes), lease: 7 };
    const lines = [writer.header(head), writer.storeEntry({ ...entry, createRevision: 2, modRevision: 2, version: 1 })];
    writeFileSync(join(folder.path, name), [...lines, writer.trailer()].join(''));
    return `snapshot restore ${join(folder.path, name)}`;
  };
  const [large, lasting] = [backupWith('large', 1_300_000, 60), backupWith('lasting', 1, 2 ** 31)];
  const { json, run } = await clusterOf(['a'], 'raft', { CONSENSUS_FEATURE_VERSION: '2' });
  expect((await run(large)).err).toMatch(/HS-1008[^]*1.24 MiB under the key "large"[^]*feature-version raise/);
  expect((await run(lasting)).err).toMatch(/HS-1008[^]*lease 7 with a TTL of 2147483648 s/);
  await json('feature-version raise --yes');
  for (const line of [large, lasting]) expect(await json(line)).toMatchObject({ entries: 1, atomic: true });
  expect((await run('lease show 9223372036854775807')).err).toContain(`has the ID ${narrowLeaseId(2n ** 63n - 1n)}`);
}, 60_000);

it.each([
  [{ CONSENSUS_STATE_REQUEST_SIZE: '11MiB' }, /CONSENSUS_STATE_REQUEST_SIZE.*1 MiB to 10 MiB/],
  [{ CONSENSUS_FEATURE_VERSION: '2', CONSENSUS_STATE_TXN_OPERATIONS: '500' }, /need feature version 3/],
  [{ CONSENSUS_STATE_QUOTA: '9GiB' }, /CONSENSUS_STATE_QUOTA.*64 KiB to 8 GiB/],
  [{ CONSENSUS_STATE_QUOTA: '2 gigs' }, /CONSENSUS_STATE_QUOTA.*not a size/],
  [{ CONSENSUS_FEATURE_VERSION: '5' }, /CONSENSUS_FEATURE_VERSION/],
  [{ ...VERSION_1, CONSENSUS_STATE_HISTORY: '7' }, /need feature version 2/],
])('refuses the settings %j', async (settings, message) => {
  const space = new Workspace(hostWith('raft'));
  await space.certify(['a'], 'raft');
  expect(await space.run({ ...space.on('a'), ...settings }, 'serve')).toMatchObject({
    code: 78,
    err: expect.stringMatching(message),
  });
});

it('raises a Byzantine cluster from one host', { tags: ['slow'], timeout: 90_000 }, async () => {
  const { json } = await clusterOf(['a', 'b', 'c', 'd'], 'simple-bft', { CONSENSUS_FEATURE_VERSION: '2' });
  await json('propose color blue');
  expect(await json('feature-version raise --yes')).toMatchObject({ featureVersion: 4, changed: true });
  expect(await json('quota 1GiB')).toMatchObject({ bytes: 25, quotaBytes: 2 ** 30 });
});
