import { join } from 'node:path';
import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { bytes, TestClient, tlsChannel } from '../../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import { Cluster } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, startInProcess } from '../harness/in-process.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { RELEASES } from '../releases.ts';

const WIDE = 2n ** 63n - 1n;
const TTL = 9_000_000_000;
const VALUE = 'x'.repeat(1_500_000);

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

it('the programs of release 0.2.0 work with a 64-bit lease, the longest TTL and a value of 1.5 MB', async () => {
  const released = await releasedDeployment(RELEASES[1]!);
  await using cluster = await Cluster.configure(released.root, 'raft', 1);
  const address = `127.0.0.1:${await freePort()}`;
  await startInProcess(host, cluster, cluster.ids, '--etcd-address', address);
  const hypersync = (...args: string[]) => output(runtimeOf(released.root), ...args, ...cluster.configFlags('n1'));
  using etcd = new TestClient(address, {}, tlsChannel(cluster.credentials()));
  const client = await cluster.client(cluster.ids);
  const watch = client.kv.watch('large', { previous: true });
  await watch.next();

  await etcd.grant({ id: WIDE, ttl: BigInt(TTL) });
  for (let i = 0; i < 2; i++) await etcd.put({ key: bytes('large'), value: bytes(VALUE), lease: WIDE });
  const { lease, value } = (await client.kv.get('large'))!;
  expect([Number.isSafeInteger(lease), value.text() === VALUE]).toEqual([true, true]);
  expect((await client.read('large')).value?.text() === VALUE).toBe(true);
  for await (const { changes } of watch) if (changes.some(({ previous }) => previous?.lease === lease)) break;
  expect(await client.leases.renew(lease)).toBe(TTL);
  await client.kv.put('small', 'v', { lease });
  expect((await etcd.range({ key: bytes('small') })).kvs[0]?.lease).toBe(WIDE);
  expect(JSON.stringify(await hypersync('lease', 'list'))).toContain(String(lease));

  // The released program does not know the wide IDs in a backup, so it restores the lease under its store ID.
  const backup = join(cluster.directory, 'backup');
  expect(await hypersync('snapshot', 'save', backup)).toMatchObject({ entries: 2 });
  expect(await client.leases.revoke(lease)).toMatchObject({ deleted: 2 });
  await hypersync('snapshot', 'restore', '--exact', backup);
  expect(await client.kv.get('large')).toMatchObject({ lease });
});
