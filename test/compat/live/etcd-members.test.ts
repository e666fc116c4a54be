import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as etcd from '../../../packages/runtime/etcd-api/src/generated/rpc_pb.ts';
import { bytes, TestClient, tlsChannel } from '../../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import { Cluster, EVENTUALLY } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, startInProcess } from '../harness/in-process.ts';
import { RELEASES } from '../releases.ts';

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

it('a member of release 0.2.0 keeps voting while an upgraded one asks it for its etcd address', async () => {
  const released = await releasedDeployment(RELEASES[1]!);
  await using cluster = await Cluster.configure(released.root, 'raft', 2);
  const [first, second] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  await cluster.start(cluster.ids, released.root);
  await cluster.stop(['n1']);
  await startInProcess(host, cluster, ['n1'], '--etcd-address', first);
  using client = new TestClient(first, {}, tlsChannel(cluster.credentials()));
  const list = client.method(
    '/etcdserverpb.Cluster/MemberList',
    etcd.EmptyRequestSchema,
    etcd.MemberListResponseSchema,
  );
  const urls = async (): Promise<string[][]> => (await list({})).members.map(({ clientUrls }) => clientUrls);
  for (let count = 0; count < 20; count++) {
    expect(await urls()).toEqual([[`https://${first}`], []]);
    await client.put({ key: bytes('needs both members') });
  }

  await cluster.stop(['n2']);
  await startInProcess(host, cluster, ['n2'], '--etcd-address', second, '--etcd-advertised-address', 'n2.example:2379');
  const all = [[`https://${first}`], ['https://n2.example:2379']];
  await expect.poll(urls, EVENTUALLY).toEqual(all);
});
