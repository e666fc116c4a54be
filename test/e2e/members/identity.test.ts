import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually } from '../../world/member.ts';
import { ProcessMember, startCluster } from '../conformance/cluster.ts';
import { NodeHost } from '../harness/nodes.ts';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

const pathOf = (member: ProcessMember, ...names: string[]) => join(member.configuration, '..', ...names);
const clusterIdOf = async (member: ProcessMember) => (await member.rest('GET', '/v1/cluster')).identity.clusterId;
const put = (member: ProcessMember, value: string) => member.rest('PUT', '/v1/values/color', { value });
const expectValue = (member: ProcessMember, value: string) =>
  eventually(async () => expect(JSON.stringify(await member.rest('GET', '/v1/values/color'))).toContain(value));

async function loseDisk(member: ProcessMember) {
  await member.kill();
  rmSync(pathOf(member, 'data'), { recursive: true });
}

it('a Byzantine member with a damaged log keeps its files aside and rejoins, unless that is turned off', async () => {
  const [first, , damaged] = await startCluster(host, 'damaged', 'pbft', 4);
  await put(damaged, 'blue');
  await damaged.kill('SIGTERM');
  rmSync(pathOf(damaged, 'data/epochs/1/log'), { recursive: true });
  expect(await damaged.run('serve', '--rejoin', 'false')).toMatchObject({
    code: 65,
    stderr: expect.stringContaining('--rejoin true'),
  });

  await damaged.start();
  await expectValue(damaged, 'blue');
  await first.untilConnected();
  expect(existsSync(pathOf(damaged, 'data/set-aside/1/epochs/1/begin'))).toBe(true);
  expect((await damaged.cli('status')).running.identity.clusterId).toBe(await clusterIdOf(first));
});

it('blank members without a quorum print steps that bring the cluster back', async () => {
  const [survivor, ...blank] = await startCluster(host, 'steps', 'raft', 3);
  await put(survivor, 'blue');
  const clusterId = await clusterIdOf(survivor);
  for (const member of blank) await loseDisk(member);
  rmSync(pathOf(blank[1], 'n3.cluster.json'));
  for (const member of blank) await member.start();
  for (const member of blank)
    await eventually(() =>
      expect(member.rest('GET', '/readyz')).rejects.toThrow('hypersync recover --force-new-cluster'),
    );

  expect((await survivor.run('status')).stderr).toContain('Members have lost their data');
  await survivor.kill('SIGTERM');
  await survivor.cli('recover', '--force-new-cluster');
  await survivor.start();
  for (const member of blank) await expectValue(member, 'blue');
  expect(await clusterIdOf(blank[0])).toBe(clusterId);
});

it('a blank node without a cluster file is found by members that its configuration lacks', async () => {
  const [founder, other] = await startCluster(host, 'unlisted', 'raft', 3);
  await put(other, 'blue');
  const members = other.settings.peers.map(({ id, address }: Record<string, string>) => ({ id, address }));
  await other.rest('POST', '/v1/cluster/migration', { mechanism: 'raft', members });
  await loseDisk(founder);
  founder.edit((file) => {
    file.setIn(['consensus', 'peers'], founder.settings.peers.slice(0, 1));
    file.setIn(['consensus', 'cluster_file'], 'off');
  });
  await founder.start();
  await expectValue(founder, 'blue');
  expect(await clusterIdOf(founder)).toBe(await clusterIdOf(other));
});

it('a second process with the key of a running member raises an alarm and replaces nobody', async () => {
  const [, original, observer] = await startCluster(host, 'duplicate', 'raft', 3);
  cpSync(pathOf(original), pathOf(original, '../copy'), { recursive: true, filter: (path) => !path.endsWith('/data') });
  const copy = new ProcessMember(host, pathOf(original, '../copy/node.yaml'));
  copy.edit((file) => {
    for (const key of ['bind_address', 'client_address']) file.setIn(['consensus', key], '127.0.0.1:0');
  });
  await copy.start();
  await eventually(async () =>
    expect((await observer.run('status')).stdout).toContain('Two processes run as node "n2"'),
  );
  await eventually(() => expect(copy.rest('GET', '/readyz')).rejects.toThrow('Another process runs under its name'));
  expect((await original.rest('GET', '/v1/cluster')).epoch).toBe(1);
});

it('a founder that was told to forget its cluster still stops when the majority of that returns', async () => {
  const [founder, ...others] = await startCluster(host, 'forgotten', 'raft', 3);
  const members = founder.settings.peers.map(({ id, address }: Record<string, string>) => ({ id, address }));
  await founder.rest('POST', '/v1/cluster/migration', { mechanism: 'raft', members });
  for (const member of others) await put(member, 'blue');
  for (const member of [founder, ...others]) await member.kill();
  await founder.cli('wipe', '--force', '--forget-cluster');
  founder.edit((file) => file.setIn(['consensus', 'peers'], founder.settings.peers.slice(0, 1)));
  await founder.start();
  await put(founder, 'red');

  for (const member of others) await member.start();
  await eventually(() => expect(founder.rest('GET', '/readyz')).rejects.toThrow('names of an older one'));
  await expectValue(others[0], 'blue');
});

it('a removed member serves nothing after a restart, and one command wipes it with its data keys', async () => {
  const [first, second, removed] = await startCluster(host, 'removed', 'raft', 3);
  await put(removed, 'blue');
  await first.rest('POST', '/v1/cluster/leader', { to: 'n3' });
  await first.cli('members', 'remove', 'n3');
  const expectRefusal = () =>
    expect(removed.rest('GET', '/v1/values/color?level=eventual')).rejects.toMatchObject({ code: 'HS-2052' });
  await eventually(expectRefusal);
  await expect(removed.rest('GET', '/v1/decisions?after=1-0')).rejects.toMatchObject({ code: 'HS-2052' });
  await expect(removed.rest('GET', '/leaderz')).rejects.toThrow('not the leader');
  for (const member of [first, second, removed]) await member.kill();
  await removed.start();
  await expectRefusal();
  await expect(removed.cli('wipe')).rejects.toMatchObject({ code: 'HS-2026' });
  await expect(first.cli('wipe')).rejects.toThrow('add --force');

  await removed.kill();
  writeFileSync(pathOf(removed, 'keys'), 'a data key');
  removed.edit((file) => file.setIn(['consensus', 'personal_data', 'key_dir'], '.'));
  expect(await removed.cli('wipe')).toMatchObject({ kind: 'wiped', clusterFile: pathOf(removed, 'n3.cluster.json') });
  const files = readdirSync(pathOf(removed), { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  const left = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join();
  expect(['color', 'a data key', 'node.wiping'].filter((text) => left.includes(text))).toEqual(['node.wiping']);
  const readClusterFile = () => JSON.parse(readFileSync(pathOf(removed, 'n3.cluster.json'), 'utf8'));
  const { clusterId } = readClusterFile();
  await removed.cli('wipe', '--forget-cluster');
  expect(readClusterFile()).toEqual({ forgotten: { clusterId, members: ['n1', 'n2', 'n3'] } });
  expect(await removed.cli('wipe')).toMatchObject({ clusterFile: null });
});
