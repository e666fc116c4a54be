// @module-tag slow
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode, type CreateNodeOptions, type Node } from '@hypersync/host';
import { freePort } from '@hypersync/network';
import { expect, it } from 'vitest';
import { openApi, type Api } from '../src/index.ts';
import { ask, catalog, hostWith } from './running.ts';

it('the probe, the report and the metrics agree about a data directory that was restored from an old copy', async () => {
  await using cleanUp = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-health-'));
  cleanUp.defer(() => rmSync(folder, { recursive: true, force: true }));
  const host = await hostWith('raft');
  const peers = await Promise.all(
    ['a', 'b', 'c'].map(async (id) => ({ id, address: `127.0.0.1:${await freePort()}` })),
  );
  const start = async (i: number, rejoins = true): Promise<{ node: Node; api: Api }> => {
    const { id: nodeId, address: bindAddress } = peers[i]!;
    const own = { nodeId, bindAddress, rejoins, dataDir: join(folder, nodeId) };
    const options: CreateNodeOptions = { ...own, host, peers, mechanism: 'raft', credentials: null };
    const node = await createNode(options).start();
    cleanUp.defer(() => node.stop({ drainMs: 0 }));
    const api = await openApi({ host, catalog, node, listen: '127.0.0.1:0', tokens: null });
    cleanUp.defer(() => api.close());
    return { node, api };
  };
  const [a, , first] = await Promise.all([start(0), start(1), start(2)]);
  await first.node.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
  await first.node.stop();
  cpSync(join(folder, 'c'), join(folder, 'copy'), { recursive: true });

  const second = await start(2);
  await second.node.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
  await expect.poll(() => a.node.health).toMatchObject({ ready: true, mayStillFail: 1 });
  // A follower can answer before its own disk has the write. Its last report must count that record.
  const unsynced = async (): Promise<number> => {
    const { lastIndex, durableIndex } = (await second.node.status()).detail;
    return Number(lastIndex) - Number(durableIndex);
  };
  await expect.poll(unsynced).toBe(0);
  await second.node.stop();
  rmSync(join(folder, 'c'), { recursive: true });
  renameSync(join(folder, 'copy'), join(folder, 'c'));

  const restored = await start(2, false);
  await expect.poll(async () => (await ask(restored.api, '/readyz')).text).toContain('--rejoin true');
  await expect
    .poll(async () => (await ask(a.api, '/v1/cluster')).body)
    .toMatchObject({ mayStillFail: 0, health: { ready: true, members: [{}, {}, { id: 'c', state: 'failed' }] } });
  const { text } = await ask(a.api, '/metrics');
  expect(text).toMatch(/^hypersync_quorum_failure_tolerance 0$/m);
  expect(text).toMatch(/^hypersync_member_up\{member="c"\} 0$/m);
  expect((await ask(a.api, '/readyz')).status).toBe(200);
  expect((await ask(restored.api, '/metrics')).text).toMatch(/^hypersync_rejoining 1$/m);

  await restored.node.stop();
  await start(2);
  await expect.poll(() => a.node.health).toMatchObject({ ready: true, mayStillFail: 1 });
  await expect.poll(() => existsSync(join(folder, 'c/before-recovery/1/log'))).toBe(true);
});
