// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { loadCatalog } from '@hypersync/manifest';
import { expect, it, onTestFinished } from 'vitest';
import { fixtureHost } from '../../host/test/fixture-host.ts';
import { startNodes } from '../../host/test/running-nodes.ts';
import { bundle } from '../../sandbox/test/bundle.ts';
import { openApi } from '../src/index.ts';

it('a mechanism that cannot end an epoch refuses lists, snapshots and fewer members, and says why', async () => {
  const source = await bundle('packages/sdk/template/src/index.ts');
  const { descriptor } = (await import(`data:text/javascript,${encodeURIComponent(source)}`)).default;
  const host = await fixtureHost([{ source, descriptor, minNodes: 2 }]);
  await using cluster = await startNodes({ host, mechanism: descriptor.id, nodes: 2 });
  const node = cluster.nodes[0]!;
  const api = await openApi({ host, catalog: loadCatalog(), node, listen: '127.0.0.1:0', tokens: null });
  onTestFinished(() => api.close());

  const refusal = { code: 'HS-2019', hint: expect.stringContaining('can end an epoch') };
  await expect(node.store.execute({ type: 'range', key: toUtf8('a'), end: toUtf8('b') })).rejects.toMatchObject(
    refusal,
  );
  await expect(node.entries()).rejects.toMatchObject(refusal);
  const removal = await fetch(`${api.address}/v1/cluster/migration`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ mechanism: descriptor.id, members: [{ id: 'n1', address: '' }] }),
  });
  expect(await removal.text()).toContain('cannot end an epoch, so its members cannot change');
});
