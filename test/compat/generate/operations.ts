/** @file Writes what feature versions 4 and 5 add to the data directories, and their backups. */
import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@hypersync/client';
import { bytes, TestClient, tlsChannel } from '../../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import { copyTree, run, type Run } from '../../e2e/harness/vendor.ts';
import * as content from '../content.ts';
import { serveBucket } from '../harness/bucket.ts';
import { Cluster, eventually } from '../harness/cluster.ts';
import { output, runtimeOf, Shell } from '../harness/programs.ts';
import { isSince050, type Release } from '../releases.ts';

export async function writeOperations(release: Release, root: string, directory: string): Promise<void> {
  const store = async (name: string, mechanism: string, size: number, fill: typeof fillMoved): Promise<void> => {
    await using cluster = await Cluster.configure(root, mechanism, size);
    await cluster.start(cluster.ids, root);
    const recorded = await fill(cluster, root);
    await cluster.stop(cluster.ids, 'SIGKILL');
    writeFileSync(
      join(cluster.directory, 'output.json'),
      JSON.stringify({ ...recorded, directory: cluster.directory }),
    );
    copyTree(cluster.directory, join(directory, name));
  };
  await store('moved', 'raft', 1, fillMoved);
  await store('rejoined', 'raft', 3, fillRejoined);
  if (isSince050(release)) await store('chosen', 'raft', 1, fillChosen);
  for (const [mechanism, size] of Object.entries(content.WITHOUT_TOTAL_ORDER)) {
    await store(mechanism, mechanism, size, async (cluster) => {
      const recorded = await fillWithoutTotalOrder(cluster, root, mechanism);
      if (isSince050(release) && mechanism === 'quorum')
        await commandsOn(cluster, root)('snapshot', 'save', '--local', join(cluster.directory, 'local.snapshot'));
      return recorded;
    });
  }
}

function commandsOn(cluster: Cluster, root: string, id = 'n1'): (...args: string[]) => Promise<Run['json']> {
  return (...args) => output(runtimeOf(root), ...args, ...cluster.configFlags(id));
}

/** Changes the only member's address, and revokes a client. */
async function fillMoved(cluster: Cluster, root: string): Promise<object> {
  const hypersync = commandsOn(cluster, root);
  await hypersync('members', 'update', `n1=${content.MOVED_ADDRESS}`);
  await hypersync('clients', 'revoke', '--file', join(cluster.directory, 'clients/shop/client.crt'), '--yes');
  return { members: await hypersync('members'), access: await hypersync('access', 'show') };
}

/** Chooses a setting, certifies the epochs with ML-DSA, and grants colliding etcd leases. */
async function fillChosen(cluster: Cluster, root: string): Promise<object> {
  const hypersync = commandsOn(cluster, root);
  const path = (name: string): string => join(cluster.directory, name);
  const keygen = await run(process.execPath, [runtimeOf(root), 'multisig', 'keygen', 'n1', path('n1/ml-dsa.key')]);
  writeFileSync(path('members.txt'), keygen.stdout);
  appendFileSync(path('n1/node.yaml'), '  multi_signatures: { key_file: ml-dsa.key, members_file: ../members.txt }\n');
  const etcdAddress = `127.0.0.1:${await freePort()}`;
  await cluster.stop(cluster.ids);
  await cluster.start(cluster.ids, root, '--etcd-address', etcdAddress);

  using etcd = new TestClient(etcdAddress, {}, tlsChannel(cluster.credentials()));
  for (const [key, lease] of Object.entries(content.CHOSEN.leases)) {
    await etcd.grant({ id: lease, ttl: BigInt(content.LEASE_SECONDS) });
    await etcd.put({ key: bytes(key), value: bytes(key), lease });
  }
  await hypersync('migrate', 'start', '--to', 'raft', '--protocol-config', JSON.stringify(content.CHOSEN.config));
  await eventually(() => assert.ok(existsSync(path('n1/data/certificates/members-2.txt'))));
  return { info: await hypersync('info', 'raft') };
}

/** Lets n3 rejoin without its data, and takes scheduled backups on n1 into a folder and on n2 into a bucket. */
async function fillRejoined(cluster: Cluster, root: string): Promise<object> {
  const hypersync = commandsOn(cluster, root);
  await cluster.write(content.SMALL_ENTRIES);
  await cluster.stop(['n3']);
  rmSync(join(cluster.directory, 'n3/data'), { recursive: true });
  await cluster.start(['n3'], root);
  await cluster.expectEntries(cluster.ids, content.SMALL_ENTRIES);

  using bucket = await serveBucket(join(cluster.directory, 'bucket'));
  const shell = new Shell(bucket.env);
  const backups: Record<string, object> = {};
  for (const [id, to] of Object.entries({ n1: join(cluster.directory, 'saved'), n2: content.BACKUP_BUCKET })) {
    const run = (...args: string[]): Promise<Run['json']> =>
      shell.output(runtimeOf(root), 'backups', ...args, ...cluster.configFlags(id));
    const schedule = await run('schedule', '--to', to, '--every', '6h', '--keep', '3');
    await run('run');
    backups[id] = { schedule, list: await run('list') };
  }
  const { identity } = (await (await cluster.get('n1', '/v1/cluster')).json()) as Run['json'];
  const members = await hypersync('members');

  await cluster.stop(cluster.ids, 'SIGKILL');
  await using wiped = await Cluster.open(cluster.directory, root);
  await commandsOn(wiped, root)('wipe', '--force', '--forget-cluster');
  copyFileSync(join(wiped.directory, 'n1/n1.cluster.json'), join(cluster.directory, 'forgotten.cluster.json'));
  return { clusterId: identity.clusterId, members, backups };
}

async function fillWithoutTotalOrder(cluster: Cluster, root: string, mechanism: string): Promise<object> {
  const hypersync = commandsOn(cluster, root);
  const client = await cluster.client(['n1']);
  if (mechanism === 'riemannian-barycenter') {
    for (const id of cluster.ids) await (await cluster.client([id])).agreement.submit(content.READING);
    await eventually(async () => assert.equal((await client.agreement.result()).status, 'agreed'));
  } else if (mechanism === 'gossip') {
    for (const event of content.EVENTS) await client.gossip.publish(event);
    await leaveOneBehind(cluster, root, mechanism);
  } else {
    const entries = new Map([...content.SMALL_ENTRIES, [content.DELETED_KEY, 'old']]);
    await cluster.write(entries);
    await cluster.expectEntries(cluster.ids, entries);
    if (mechanism === 'crdt') await writeObjects(client);
    for (const value of mechanism === 'vector-clock' ? content.SIBLINGS.values : []) {
      await client.siblings.put(content.SIBLINGS.key, value);
    }
    await leaveOneBehind(cluster, root, mechanism);
    await client.kv.delete(content.DELETED_KEY);
    await client.kv.put(content.MISSED_KEY, 'new');
  }
  const file = join(cluster.directory, 'backup.snapshot');
  await hypersync('snapshot', 'save', file);
  return { snapshot: await output(runtimeOf(root), 'snapshot', 'verify', file) };
}

/** Stops n3. The others then start an epoch without it, if their mechanism can. */
async function leaveOneBehind(cluster: Cluster, root: string, mechanism: string): Promise<void> {
  await cluster.stop(['n3']);
  if (mechanism !== 'quorum') await commandsOn(cluster, root)('access', 'adopt', '--yes');
}

export async function writeObjects({ crdt }: Client): Promise<void> {
  for (const amount of [5, -2]) await crdt.addToCounter('visits', amount);
  await crdt.addToCounter('starts', 2, { type: 'g-counter' });
  for (const tag of ['red', 'blue']) await crdt.addToSet('tags', tag);
  await crdt.removeFromSet('tags', 'blue');
  await crdt.putField('profile', 'name', 'Åsa');
  await crdt.setRegister('mode', 'fast', { type: 'mv-register' });
  await crdt.insertValues('steps', ['wash', 'dry']);
  const { context } = await crdt.insertText('note', 'Hello, world');
  await crdt.deleteText('note', { index: 5, length: 7, context });
}
