import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlane, eventually } from '../../deployment/test/kubernetes/control-plane.ts';
import { NodeHost, type Served } from '../e2e/harness/nodes.ts';
import { IS_LONG } from '../strict.ts';
import { KubernetesClient } from './etcd/kubernetes-client.ts';
import { startHyperSync } from './etcd/servers.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4'];
/** The least number of objects of each kind that are created after each disruption. */
const OBJECTS_PER_PHASE = 4;
const LISTS = 6;
/**
 * With these features, the API server writes or checks many default objects at each start. Those are more
 * requests of the same types, so only the scheduled run has them.
 */
const FEATURES = [
  `--authorization-mode=${IS_LONG ? 'RBAC' : 'AlwaysAllow'}`,
  `--enable-priority-and-fairness=${IS_LONG}`,
];

describe('kube-apiserver on four members', () => {
  let host: NodeHost;
  let plane: ControlPlane;
  let nodes: readonly Served[];
  let clients: readonly KubernetesClient[] = [];
  let flags: readonly string[];
  const names: string[] = [];

  beforeAll(async () => {
    host = await NodeHost.create();
    const { addresses, tls, ...cluster } = await startHyperSync(host, MEMBERS);
    nodes = cluster.nodes;
    plane = new ControlPlane(host.folder);
    flags = [
      `--etcd-servers=${addresses.map((address) => `https://${address}`).join()}`,
      `--etcd-cafile=${tls.ca}`,
      `--etcd-certfile=${tls.cert}`,
      `--etcd-keyfile=${tls.key}`,
      // Config maps are served from the API server's cache. Each list and watch of secrets reaches the store.
      '--watch-cache-sizes=secrets#0',
      ...FEATURES,
    ];
    await plane.startApiOn(flags);
    await plane.run(['kubectl', 'create', 'namespace', 'shop']);
    clients = ['configmaps', 'secrets'].map((resource) => new KubernetesClient(plane, 'shop', resource));
    await Promise.all(clients.map((client) => client.startWatch()));
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await plane?.killApi();
    await host?.remove();
  });

  async function createAndList(): Promise<void> {
    const name = `object-${String(names.length).padStart(4, '0')}`;
    names.push(name);
    await Promise.all(clients.map((client) => client.create(name)));
    for (const client of clients) expect(await client.list()).toEqual(names);
  }

  /** Creates and lists objects during a disruption and after it, and checks that the watches saw each one once. */
  async function workThrough(disruption: Promise<unknown>): Promise<void> {
    const ended = disruption.then(() => true);
    do await createAndList();
    while (!(await Promise.race([ended, sleep(100, false)])));
    for (let count = 0; count < OBJECTS_PER_PHASE; count++) await createAndList();
    for (const { events } of clients) await expect.poll(() => events).toEqual(names.map((name) => `ADDED ${name}`));
  }

  async function leader(): Promise<Served> {
    const status = (await (await fetch(`${nodes[0]!.first.api}/v1/cluster`)).json()) as { leader: string };
    expect(MEMBERS).toContain(status.leader);
    return nodes[MEMBERS.indexOf(status.leader)]!;
  }

  it('creates, lists and watches objects while the cluster migrates from raft to pbft', async () => {
    await createAndList();
    const migration = host.hypersync(
      'migrate',
      'start',
      '--to',
      'pbft',
      '--api',
      nodes.map(({ first }) => first.api).join(),
    );
    await workThrough(migration);
    expect((await migration).json).toMatchObject({ kind: 'migrated' });
  });

  it('continues when the primary is killed', async () => {
    await workThrough((await eventually(leader)).end('SIGKILL'));
  });

  it('then deletes an object, and has neither lost nor repeated an event', async () => {
    const expected = [...names.map((name) => `ADDED ${name}`), `DELETED ${names[0]}`];
    for (const client of clients) {
      await client.delete(names[0]!);
      expect(await client.list()).toEqual(names.slice(1));
      await expect.poll(() => client.events).toEqual(expected);
    }
  });

  it('serves consistent lists from its cache, for which it requests the progress of its watch', async () => {
    const fromCache = async (): Promise<number> => {
      const metrics = await clients[0]!.metrics();
      const sample =
        /^apiserver_watch_cache_consistent_read_total\{fallback="false".*"configmaps",success="true"\} (\d+)/m;
      return Number(sample.exec(metrics)?.[1] ?? 0);
    };
    const [configMaps, secrets] = clients as [KubernetesClient, KubernetesClient];
    const before = await fromCache();
    // The cache sees no event for a secret. It waits 3 s for the revision, and is notified unasked only every 5 s.
    for (let count = 0; count < LISTS; count++) {
      await secrets.create(`unrelated-${count}`);
      expect(await configMaps.list()).toEqual(names.slice(1));
    }
    expect((await fromCache()) - before).toBeGreaterThanOrEqual(LISTS - 1);
  });

  it('compacts the history, and then refuses to list from an old version', async () => {
    const path = '--raw=/api/v1/namespaces/shop/secrets';
    const { resourceVersion } = JSON.parse(await plane.run(['kubectl', 'get', path])).metadata;
    const listOld = () =>
      plane.run(['kubectl', 'get', `${path}?resourceVersionMatch=Exact&resourceVersion=${resourceVersion}`]);
    await clients[1]!.create('newer');
    expect(await listOld()).not.toContain('newer');
    for (const client of clients) client.close();
    await plane.killApi();
    await plane.startApiOn([...flags, '--etcd-compaction-interval=1s']);
    await eventually(() => expect(listOld()).rejects.toThrow('too old'));
    expect(await plane.run(['kubectl', 'get', path])).toContain('newer');
  });
});
