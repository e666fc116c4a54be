// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { expect, it, vi } from 'vitest';
import { hostWith } from '../../../api/test/running.ts';
import { startNodes } from '../running-nodes.ts';

it('a plugin whose sandbox cannot decode requests gets none, and still lists and deletes keys', async () => {
  const installed = await hostWith('merkle-tree');
  const plugin = { ...installed.plugin('merkle-tree'), predatesRequests: true };
  const host = { ...installed, plugin: () => plugin };
  await using cluster = await startNodes({ host, mechanism: plugin.id, nodes: 1, each: () => ({ featureVersion: 3 }) });
  const node = cluster.nodes[0]!;
  const request = vi.spyOn(node.member.driver, 'request');
  await node.propose({ key: 'k', value: 'v' });
  expect((await node.store.execute({ type: 'range', key: toUtf8('k') })).entries).toHaveLength(1);
  await node.propose({ key: 'k', value: null });
  expect((await node.entries()).entries).toEqual([]);
  await expect(node.call('tree.root')).rejects.toMatchObject({ code: 'HS-2019' });
  expect(request).not.toHaveBeenCalled();
});
