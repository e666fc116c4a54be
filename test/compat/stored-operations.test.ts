import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@hypersync/client';
import { openClusterFile, type Host } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { bytes, TestClient, tlsChannel } from '../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../packages/runtime/network/src/index.ts';
import type { Run } from '../e2e/harness/vendor.ts';
import * as content from './content.ts';
import { serveBucket } from './harness/bucket.ts';
import { readJson } from './harness/checkout.ts';
import { Cluster, eventually } from './harness/cluster.ts';
import { currentInstallation } from './harness/deployment.ts';
import { explainFailure } from './harness/explain-failure.ts';
import { fixture } from './harness/fixture.ts';
import { openInstallation, outputInProcess, startInProcess } from './harness/in-process.ts';
import { startAndRaise } from './harness/raise.ts';
import { entriesOf, eventsOf, expectTypedValues } from './harness/stored-values.ts';
import { isSince040, isSince050, RELEASES, type Release } from './releases.ts';

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

async function open(test: TestContext, release: Release, name: string): Promise<Cluster> {
  const stored = join(await fixture(release, 'operations'), name);
  return explainFailure(test, await Cluster.open(stored, await currentInstallation()));
}

function hypersync(...args: readonly string[]): Promise<Run['json']> {
  return outputInProcess(host, ...args);
}

function commandsOn(cluster: Cluster, id = 'n1'): (...args: readonly string[]) => Promise<Run['json']> {
  return (...args) => hypersync(...args, ...cluster.configFlags(id));
}

/** Returns what the released runtime printed, with the paths of this copy. */
function recordedOutput({ directory }: Cluster): Run['json'] {
  const text = readFileSync(join(directory, 'output.json'), 'utf8');
  return JSON.parse(text.replaceAll(JSON.parse(text).directory, directory));
}

/** Returns the fields of the listed members that do not depend on this run's ports and connections. */
function identitiesIn({ members }: Run['json']): readonly object[] {
  return members.map(({ id, weight }: Run['json']) => ({ id, weight }));
}

async function expectContent(client: Client, mechanism: string): Promise<void> {
  if (mechanism === 'riemannian-barycenter') {
    const { value } = await client.agreement.result();
    return expect(value).toEqual(content.READING.map((coordinate) => expect.closeTo(coordinate)));
  }
  if (mechanism === 'gossip') return expect((await eventsOf(client)).toSorted()).toEqual(content.EVENTS);
  const others = await entriesOf(client, await expectTypedValues(client, mechanism));
  expect(others).toEqual(new Map([...content.SMALL_ENTRIES, [content.MISSED_KEY, 'new']]));
}

async function expectContentEverywhere(cluster: Cluster, mechanism: string): Promise<void> {
  for (const id of cluster.ids) {
    const client = await cluster.client([id]);
    await eventually(() => expectContent(client, mechanism));
  }
}

describe.for(RELEASES.filter(isSince040))('the additions of feature version 4 that $version stored', (release) => {
  describe.for(Object.entries(content.WITHOUT_TOTAL_ORDER))('under %s', ([mechanism, size]) => {
    it('every member has all values with their types, also one that was away', async (test) => {
      await using cluster = await open(test, release, mechanism);
      await startAndRaise(host, cluster);
      await expectContentEverywhere(cluster, mechanism);
    });

    it('a backup verifies, and restores the same values into a new cluster', async (test) => {
      await using source = await open(test, release, mechanism);
      const file = join(source.directory, 'backup.snapshot');
      expect(await hypersync('snapshot', 'verify', file)).toMatchObject(recordedOutput(source).snapshot);
      const empty = await Cluster.configure(await currentInstallation(), mechanism, size, hypersync);
      await using target = explainFailure(test, empty);
      await startInProcess(host, target);
      await commandsOn(target)('snapshot', 'restore', file);
      await expectContentEverywhere(target, mechanism);
    });
  });

  it("the cluster keeps a member's changed address and a client's revocation", async (test) => {
    await using cluster = await open(test, release, 'moved');
    await startAndRaise(host, cluster);
    const { access } = recordedOutput(cluster);
    expect(access.settings.revoked).toMatchObject([{ name: 'shop' }]);
    expect((await commandsOn(cluster)('access', 'show')).settings).toMatchObject(access.settings);
    expect((await commandsOn(cluster)('members')).members).toMatchObject([{ address: content.MOVED_ADDRESS }]);
  });

  it('every field of a cluster file is read, also after its cluster was forgotten', async () => {
    const directory = join(await fixture(release, 'operations'), 'rejoined');
    const { clusterId } = readJson(directory, 'output.json') as Run['json'];
    for (const file of ['n1/n1.cluster.json', '../moved/n1/n1.cluster.json']) {
      expect((await openClusterFile(join(directory, file), true)).found).toEqual(readJson(directory, file));
    }
    expect(await openClusterFile(join(directory, 'forgotten.cluster.json'), true)).toMatchObject({
      found: null,
      forgotten: { clusterId, members: ['n1', 'n2', 'n3'] },
    });
  });

  it('a member that has rejoined keeps its place, and one with only its cluster file rejoins', async (test) => {
    await using cluster = await open(test, release, 'rejoined');
    rmSync(join(cluster.directory, 'n2/data'), { recursive: true });
    await startAndRaise(host, cluster);
    await cluster.expectEntries(cluster.ids, content.SMALL_ENTRIES);
    const { clusterId, members } = recordedOutput(cluster);
    for (const id of cluster.ids) {
      expect(await (await cluster.get(id, '/v1/cluster')).json()).toMatchObject({ identity: { clusterId } });
    }
    expect(identitiesIn(await commandsOn(cluster)('members'))).toEqual(identitiesIn(members));
  });

  it('the backup schedules continue in their folder and bucket, and their backups restore', async (test) => {
    await using cluster = await open(test, release, 'rejoined');
    using bucket = await serveBucket(join(cluster.directory, 'bucket'));
    const { directory, backups } = readJson(cluster.directory, 'output.json') as Run['json'];
    const relocate = (text: string): string =>
      text
        .replaceAll(directory, cluster.directory)
        .replaceAll(backups.n2.schedule.endpoint, bucket.env['HYPERSYNC_STORE_ENDPOINT']!);
    for (const file of ['n1/backups.json', 'n2/backups.json', 'n1/backups/status.json', 'output.json']) {
      const path = join(cluster.directory, file);
      writeFileSync(path, relocate(readFileSync(path, 'utf8')));
    }
    await startAndRaise(host, cluster);

    const { kv } = await cluster.client(cluster.ids);
    for (const [id, { schedule, list }] of Object.entries<Run['json']>(recordedOutput(cluster).backups)) {
      const ask = commandsOn(cluster, id);
      expect(await ask('backups', 'schedule')).toMatchObject(schedule);
      expect(await ask('backups', 'list')).toMatchObject(list);
      for (const key of content.SMALL_ENTRIES.keys()) await kv.delete(key);
      await ask('backups', 'restore', 'latest', '--exact');
      await cluster.expectEntries([id], content.SMALL_ENTRIES);
      await ask('backups', 'run');
      expect((await ask('backups', 'list')).backups).toMatchObject([{ number: 1 }, { number: 2 }]);
    }
  });
});

describe.for(RELEASES.filter(isSince050))('the additions of feature version 5 that $version stored', (release) => {
  it('the cluster keeps its chosen settings, colliding etcd leases and members files', async (test) => {
    await using cluster = await open(test, release, 'chosen');
    const etcdAddress = `127.0.0.1:${await freePort()}`;
    await startAndRaise(host, cluster, '--etcd-address', etcdAddress);
    const { inForce } = recordedOutput(cluster).info;
    expect(JSON.stringify(inForce)).toContain(`${content.CHOSEN.config.electionTimeoutMs}`);
    expect((await commandsOn(cluster)('info', 'raft')).inForce).toMatchObject(inForce);

    using etcd = new TestClient(etcdAddress, {}, tlsChannel(cluster.credentials()));
    for (const [key, lease] of Object.entries(content.CHOSEN.leases))
      expect((await etcd.range({ key: bytes(key) })).kvs).toMatchObject([{ lease }]);

    const stored = (name: string): string => join(cluster.directory, 'n1/data/certificates', name);
    const members = ['--members', stored('members-2.txt'), '--trusted', join(cluster.directory, 'members.txt')];
    await hypersync('multisig', 'verify', stored('epoch-2.json'), ...members);
  });

  it("one member's own copy restores into a new cluster", async (test) => {
    const empty = await Cluster.configure(await currentInstallation(), 'quorum', 1, hypersync);
    await using target = explainFailure(test, empty);
    await startInProcess(host, target);
    await commandsOn(target)(
      'snapshot',
      'restore',
      join(await fixture(release, 'operations'), 'quorum/local.snapshot'),
    );
    await expectContentEverywhere(target, 'quorum');
  });
});
