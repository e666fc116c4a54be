import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlane, eventually } from './etcd/control-plane.ts';
import { blocksOf, runScript } from '../e2e/harness/manual.ts';
import { NodeHost, type Served } from '../e2e/harness/nodes.ts';
import { run, type Run } from '../e2e/harness/vendor.ts';
import { IS_LONG } from '../strict.ts';
import { KubernetesClient } from './etcd/kubernetes-client.ts';
import { startEtcd, startHyperSync } from './etcd/servers.ts';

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

const PAGE = 'packages/docs/applications/moving-kubernetes.md';
const PATIENT = { ETCDCTL_DIAL_TIMEOUT: '30s' };
/** Kubernetes' limit on the data of a config map or a secret. */
const FULL = randomBytes(768 * 1024).toString('base64');
const FULL_CONFIG_MAPS = 65;
/** The namespaces and resources whose objects are compared across a move. */
const COMPARED = ['bulk configmaps', 'bulk secrets', 'bulk events', 'shop secrets'];

const versionOf = (identity: string): number => Number(identity.split(' ')[2]);

function encryptionFlag(folder: string): string {
  const aescbc = { keys: [{ name: 'first', secret: randomBytes(32).toString('base64') }] };
  const resources = [{ resources: ['secrets'], providers: [{ aescbc }] }];
  const path = join(folder, 'encryption.json');
  writeFileSync(
    path,
    JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }),
  );
  return `--encryption-provider-config=${path}`;
}

/** Config maps are served from the API server's cache. Each list and watch of secrets reaches the store. */
const commonFlagsIn = (folder: string): string[] => [
  '--watch-cache-sizes=secrets#0',
  encryptionFlag(folder),
  ...FEATURES,
];

describe('kube-apiserver, from etcd to HyperSync and back', () => {
  let host: NodeHost;
  let plane: ControlPlane;
  let etcd: Awaited<ReturnType<typeof startEtcd>>;
  let node: Served;
  let member: string;
  let commonFlags: readonly string[];
  let original: readonly string[];
  let eventLease: string;

  beforeAll(async () => {
    host = await NodeHost.create();
    plane = new ControlPlane(host.folder);
    etcd = await startEtcd(host.folder);
    commonFlags = commonFlagsIn(host.folder);
    await plane.startApiOn([...commonFlags, `--etcd-servers=http://${etcd.address}`]);
    for (const namespace of ['shop', 'bulk']) await plane.run(['kubectl', 'create', 'namespace', namespace]);
    await withClient('bulk configmaps', async (client) => {
      for (let index = 0; index < FULL_CONFIG_MAPS; index++)
        await client.create(`full-${index}`, { data: { a: FULL } });
    });
    await withClient('bulk secrets', (client) => client.create('full', { stringData: { a: FULL } }));
    const involvedObject = { kind: 'ConfigMap', namespace: 'bulk', name: 'full-0' };
    await withClient('bulk events', (client) => client.create('filled', { involvedObject }));
    original = await identities();
    const { nodes, addresses } = await startHyperSync(host, ['n1']);
    [node, member] = [nodes[0]!, `https://${addresses[0]}`];
  });
  afterAll(async () => {
    plane?.stop();
    await etcd?.stop();
    await host?.remove();
  });

  async function withClient<T>(objects: string, task: (client: KubernetesClient) => Promise<T>): Promise<T> {
    const [namespace = '', resource = ''] = objects.split(' ');
    const client = new KubernetesClient(plane, namespace, resource);
    return task(client).finally(() => client.close());
  }

  async function identities(): Promise<string[]> {
    return (await Promise.all(COMPARED.map((objects) => withClient(objects, (one) => one.identities())))).flat();
  }

  async function followManual(heading: string, env: Record<string, string>): Promise<void> {
    const { code, stderr } = await runScript(host, blocksOf(PAGE, heading).join(''), { ...PATIENT, ...env });
    expect(code, stderr).toBe(0);
  }

  /** Checks that the secret can be decrypted, and returns the resource version of a new object of the largest size. */
  async function readAndWriteFull(name: string): Promise<number> {
    const read = ['kubectl', 'get', '--namespace=bulk', 'secret', 'full', '--output=go-template={{len .data.a}}'];
    expect(Number(await plane.run(read))).toBe(btoa(FULL).length);
    return withClient('bulk secrets', async (client) => {
      await client.create(name, { stringData: { a: FULL } });
      return versionOf((await client.identities()).find((identity) => identity.startsWith(`${name} `))!);
    });
  }

  /** Returns the ID and the TTL of the event's lease in etcd. */
  async function leaseOfEvent(): Promise<string> {
    const etcdctl = async (...words: string[]) =>
      (await run('etcdctl', [`--endpoints=${etcd.address}`, ...words], PATIENT)).stdout;
    const [, id = '0'] =
      /"Lease" : (\d+)/.exec(await etcdctl('get', '/registry/events/bulk/filled', '-w=fields')) ?? [];
    return (await etcdctl('lease', 'timetolive', BigInt(id).toString(16))).split(',')[0]!;
  }

  it('finds every object with its UID and resource version after the move to HyperSync', async () => {
    const env = {
      ETCD: etcd.address,
      CONSENSUS_CONFIG: 'cluster/n1/node.yaml',
      HYPERSYNC_API: node.first.api,
    };
    eventLease = await leaseOfEvent();
    expect([original.length, eventLease]).toEqual([FULL_CONFIG_MAPS + 2, expect.stringContaining('TTL(3660s)')]);
    await eventually(async () => expect((await fetch(`${node.first.api}/readyz`)).status).toBe(200));
    await followManual('Prepare', env);
    await plane.killApi();
    await followManual('Move to HyperSync', env);
    await etcd.stop();
    const tlsFlags = blocksOf(PAGE, 'Move to HyperSync', 'text')[0]!.trim().split('\n').slice(1);
    await plane.startApiOn([...commonFlags, `--etcd-servers=${member}`, ...tlsFlags, '--etcd-compaction-interval=1s']);
    expect(await identities()).toEqual(original);
    expect(await readAndWriteFull('on-hypersync')).toBeGreaterThan(Math.max(...original.map(versionOf)));
  });

  it('compacts the history, and then refuses to list from an old version', async () => {
    const path = '--raw=/api/v1/namespaces/shop/secrets';
    const { resourceVersion } = JSON.parse(await plane.run(['kubectl', 'get', path])).metadata;
    const listOld = () =>
      plane.run(['kubectl', 'get', `${path}?resourceVersionMatch=Exact&resourceVersion=${resourceVersion}`]);
    await withClient('shop secrets', (client) => client.create('newer'));
    await eventually(() => expect(listOld()).rejects.toThrow('too old'));
    expect(await plane.run(['kubectl', 'get', path])).toContain('newer');
  });

  it('finds them all, and the lease of the event, after the move back to etcd', async () => {
    const before = await identities();
    expect(before).toEqual(expect.arrayContaining([...original]));
    await plane.killApi();
    const [folder, peer] = [join(host.folder, 'restored'), 'http://127.0.0.1:2380'];
    const restored = { DATA_DIR: join(folder, 'etcd'), NAME: 'default', PEER_URL: peer, MEMBERS: `default=${peer}` };
    await followManual('Move back to etcd', { MEMBER: member, ...restored });
    await node.end('SIGKILL');
    etcd = await startEtcd(folder);
    await plane.startApiOn([...commonFlags, `--etcd-servers=http://${etcd.address}`]);
    expect(await identities()).toEqual(before);
    expect(await leaseOfEvent()).toBe(eventLease);
    expect(await readAndWriteFull('on-etcd')).toBeGreaterThan(Math.max(...before.map(versionOf)));
  });
});

describe('kube-apiserver on four members', () => {
  let host: NodeHost;
  let plane: ControlPlane;
  let nodes: readonly Served[];
  let clients: readonly KubernetesClient[] = [];
  /** Objects of the largest size, which the migration must carry over. */
  let large: KubernetesClient;
  const names: string[] = [];

  beforeAll(async () => {
    host = await NodeHost.create();
    plane = new ControlPlane(host.folder);
    const cluster = await startHyperSync(host, MEMBERS);
    const { addresses, tls } = cluster;
    nodes = cluster.nodes;
    await eventually(leader);
    await plane.startApiOn([
      ...commonFlagsIn(host.folder),
      `--etcd-servers=${addresses.map((address) => `https://${address}`).join()}`,
      `--etcd-cafile=${tls.ca}`,
      `--etcd-certfile=${tls.cert}`,
      `--etcd-keyfile=${tls.key}`,
    ]);
    await plane.run(['kubectl', 'create', 'namespace', 'shop']);
    large = new KubernetesClient(plane, 'default', 'secrets');
    for (const name of ['first', 'second', 'third']) await large.create(name, { stringData: { a: FULL } });
    clients = ['configmaps', 'secrets'].map((resource) => new KubernetesClient(plane, 'shop', resource));
    await Promise.all(clients.map((client) => client.startWatch()));
  });
  afterAll(async () => {
    for (const client of [...clients, large]) client?.close();
    plane?.stop();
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
    const before = await large.identities();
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
    expect([before.length, await large.identities()]).toEqual([3, before]);
  });

  it('continues when the primary is killed', async () => {
    await workThrough((await eventually(leader)).end('SIGKILL'));
  });

  it('lists the objects of an earlier version', async () => {
    const path = '--raw=/api/v1/namespaces/shop/secrets';
    const { resourceVersion } = JSON.parse(await plane.run(['kubectl', 'get', path])).metadata;
    await createAndList();
    const query = `resourceVersionMatch=Exact&resourceVersion=${resourceVersion}`;
    const { items } = JSON.parse(await plane.run(['kubectl', 'get', `${path}?${query}`]));
    expect(items.map(({ metadata }: Run['json']) => metadata.name)).toEqual(names.slice(0, -1));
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
});
