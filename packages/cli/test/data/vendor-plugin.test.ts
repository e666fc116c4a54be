// @module-tag slow
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bundledMechanism, sandboxedHost } from '../../../runtime/host/test/sandboxed-host.ts';
import { bundle } from '../../../runtime/sandbox/test/bundle.ts';
import { descriptor } from '../../../sdk/template/keyed/src/descriptor.ts';
import { startKeyed } from './keyed-cluster.ts';

it("a vendor's plugin gets keys, watches, operations, backups and checked migrations by declaring them", async () => {
  const source = await bundle('packages/sdk/template/keyed/src/index.ts');
  const host = await sandboxedHost([{ source, descriptor, minNodes: 1 }, await bundledMechanism('raft')]);
  await using directory = await mkdtempDisposable(join(tmpdir(), 'hypersync-vendor-'));
  await using cluster = await startKeyed([descriptor.id], { host });
  const { node } = cluster;
  const client = cluster.client();
  const file = join(directory.path, 'backup');

  await client.kv.put('cart', 'milk');
  await client.call('values.add', { key: 'cart', value: 'eggs' });
  await cluster.rest('/v1/operations/values.add', { body: { key: 'cart', value: 'tea' } });
  const values = ['milk', 'eggs', 'tea', 'jam'];
  expect(await cluster.json('call values.add key=cart value=jam')).toMatchObject({ output: { values } });
  expect(await cluster.json('read c --prefix --count')).toMatchObject({ count: 1 });

  await cluster.json(`snapshot save ${file}`);
  const watch = client.kv.watch({ prefix: 'c' });
  await watch.next();
  await client.kv.delete('cart');
  expect((await watch.next()).value).toMatchObject({ changes: [{ type: 'delete' }] });
  await watch.return?.();
  await cluster.json(`snapshot restore ${file}`);

  await node.migration.start({ mechanism: descriptor.id, config: { gossipMs: 50 } });
  expect(node.member.genesis.transferred.kind).toBe('continued');
  expect((await client.read('cart')).values.map((value) => value.text())).toEqual(values);

  expect(await node.migration.plan({ mechanism: 'raft' })).toMatchObject({ data: [{ kind: 'siblings', count: 3 }] });
  await node.migration.start({ mechanism: 'raft' }, { allowWeaker: true });
  expect((await client.read('cart')).value?.text()).toBe('jam');
});
