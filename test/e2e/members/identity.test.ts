import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { eventually } from '../../world/member.ts';
import { InProcessMember, startInProcess, startProcesses, type ConfiguredMember } from '../conformance/cluster.ts';
import { NodeHost } from '../harness/nodes.ts';

const clusterIdOf = async (member: ConfiguredMember) => (await member.rest('GET', '/v1/cluster')).identity.clusterId;
const put = (member: ConfiguredMember, value: string) => member.rest('PUT', '/v1/values/color', { value });
const expectValue = (member: ConfiguredMember, value: string) =>
  eventually(async () => expect(JSON.stringify(await member.rest('GET', '/v1/values/color'))).toContain(value));

function loseDisk(member: ConfiguredMember) {
  rmSync(member.pathOf('data'), { recursive: true });
}

/** Recovers as root does a service: the data belongs to another user, and the mechanism was selected by a command. */
async function recover(member: ConfiguredMember) {
  const data = member.pathOf('data');
  writeFileSync(join(data, 'selection.json'), '{"mechanism":"raft","config":{}}');
  member.edit((file) => file.deleteIn(['consensus', 'protocol']));
  const { head } = await member.cli('audit', 'verify', data);
  expect((await member.run('recover')).code).toBe(64);
  const owner = process.getuid!() === 0 ? '65534' : String(process.getuid!());
  for (const folder of ['.', '..', '../..']) chmodSync(member.pathOf(folder), 0o755);
  execFileSync('chown', ['-R', owner, data]);

  const recovered = await member.cli('recover', '--force-new-cluster');
  expect(recovered).toMatchObject({ kind: 'recovered', members: ['n1', 'n2', 'n3', 'n4'] });
  expect(recovered.epoch).toBeGreaterThan(100_000);
  expect(execFileSync('find', [data, '!', '-uid', owner], { encoding: 'utf8' })).toBe('');
  const audited = await member.cli('audit', 'verify', data, '--head', `${head.number}:${head.hash}`);
  expect(audited).toMatchObject({ entries: head.number + 2, events: { 'cluster.recovered': 1 } });
}

it('blank members without a quorum print steps that bring the cluster back', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const [survivor, ...blank] = await startProcesses(host, 'raft', 4);
  const [withFile, withoutFile, joining] = blank;
  await put(survivor, 'blue');
  const clusterId = await clusterIdOf(survivor);
  for (const member of blank) {
    await member.kill();
    loseDisk(member);
  }
  rmSync(withoutFile.pathOf('n3.cluster.json'));
  await Promise.all([withFile.start(), withoutFile.start(), joining!.start({ CONSENSUS_JOIN: 'true' })]);
  for (const member of [withFile, withoutFile])
    await eventually(() =>
      expect(member.rest('GET', '/readyz')).rejects.toThrow('hypersync recover --force-new-cluster'),
    );
  expect((await survivor.run('status')).stderr).toContain('Members have lost their data');

  await survivor.kill();
  await recover(survivor);
  await survivor.start();
  for (const member of blank) await expectValue(member, 'blue');
  await withFile.served.until('epoch.began');
  await put(joining!, 'green');
  expect(await clusterIdOf(withFile)).toBe(clusterId);
});

it('a Byzantine member with a damaged log keeps its files aside and rejoins, unless that is turned off', async () => {
  const [first, , damaged] = await startInProcess(4, 'pbft');
  await put(damaged, 'blue');
  await damaged.stop();
  rmSync(damaged.pathOf('data/epochs/1/log'), { recursive: true });
  expect(await damaged.run('serve', '--rejoin', 'false')).toMatchObject({
    code: 65,
    stderr: expect.stringMatching(/HS-2024.*--rejoin true/s),
  });

  await damaged.start();
  await expectValue(damaged, 'blue');
  await first.untilConnected();
  expect(existsSync(damaged.pathOf('data/set-aside/1/epochs/1/begin'))).toBe(true);
  expect((await damaged.cli('status')).running.identity.clusterId).toBe(await clusterIdOf(first));
});

it('a member without a quorum passes on the writes before and after the damage in its log', async () => {
  const [other, damaged] = await startInProcess(2, 'crdt');
  for (const member of [other, damaged])
    await eventually(async () => expect(await clusterIdOf(member)).toBeTypeOf('string'));
  await other.stop();
  for (const value of ['blue', 'green']) await put(damaged, value);
  await damaged.cli('propose', 'shape', 'round');
  await damaged.stop();
  const log = damaged.pathOf('data/epochs/1/log/0000000001.log');
  const bytes = readFileSync(log);
  bytes[bytes.indexOf('green')]! ^= 1;
  bytes.fill(0, 0, 512);
  writeFileSync(log, bytes);

  await Promise.all([other.start(), damaged.start()]);
  for (const member of [other, damaged]) await expectValue(member, 'blue');
  await eventually(async () => expect((await other.run('read', 'shape')).stdout).toMatch(/^round/));
  await eventually(async () => expect(existsSync(damaged.pathOf('data/epochs/2/behind'))).toBe(false));
});

it('a blank node without a cluster file is found by members that its configuration lacks', async () => {
  const [founder, other] = await startInProcess(3, 'raft');
  await put(other, 'blue');
  const members = other.settings.peers.map(({ id, address }: Record<string, string>) => ({ id, address }));
  await other.rest('POST', '/v1/cluster/migration', { mechanism: 'raft', members });
  await founder.stop();
  loseDisk(founder);
  founder.edit((file) => {
    file.setIn(['consensus', 'peers'], founder.settings.peers.slice(0, 1));
    file.setIn(['consensus', 'cluster_file'], 'off');
  });
  await founder.start();
  await expectValue(founder, 'blue');
  expect(await clusterIdOf(founder)).toBe(await clusterIdOf(other));
});

it('a second node with the key of a running member raises an alarm and replaces nobody', async () => {
  const [, original, observer] = await startInProcess(3, 'raft');
  cpSync(original.pathOf(), original.pathOf('../copy'), { recursive: true, filter: (path) => !path.endsWith('/data') });
  const copy = new InProcessMember(original.workspace, original.pathOf('../copy/node.yaml'));
  const apiAddress = `127.0.0.1:${await freePort()}`;
  copy.edit((file) => {
    file.setIn(['consensus', 'api_address'], apiAddress);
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
  const [founder, ...others] = await startInProcess(3, 'raft');
  const members = founder.settings.peers.map(({ id, address }: Record<string, string>) => ({ id, address }));
  await founder.rest('POST', '/v1/cluster/migration', { mechanism: 'raft', members });
  for (const member of others) await put(member, 'blue');
  for (const member of [founder, ...others]) await member.stop();
  await founder.cli('wipe', '--force', '--forget-cluster');
  founder.edit((file) => file.setIn(['consensus', 'peers'], founder.settings.peers.slice(0, 1)));
  await founder.start();
  await put(founder, 'red');

  for (const member of others) await member.start();
  await eventually(() => expect(founder.rest('GET', '/readyz')).rejects.toThrow('names of an older one'));
  await expectValue(others[0], 'blue');
});

it('a removed member serves nothing after a restart, and one command wipes it with its data keys', async () => {
  const [first, second, removed] = await startInProcess(3, 'raft');
  await put(removed, 'blue');
  await first.rest('POST', '/v1/cluster/leader', { to: 'n3' });
  await first.cli('members', 'remove', 'n3');
  const expectRefusal = () =>
    expect(removed.rest('GET', '/v1/values/color?level=eventual')).rejects.toMatchObject({ code: 'HS-2052' });
  await eventually(expectRefusal);
  await expect(removed.rest('GET', '/v1/decisions?after=1-0')).rejects.toMatchObject({ code: 'HS-2052' });
  await expect(removed.rest('GET', '/leaderz')).rejects.toThrow('not the leader');
  for (const member of [first, second, removed]) await member.stop();
  await removed.start();
  await expectRefusal();
  await expect(removed.cli('wipe')).rejects.toMatchObject({ code: 'HS-2026' });
  await expect(first.cli('wipe')).rejects.toThrow('add --force');

  await removed.stop();
  writeFileSync(removed.pathOf('keys'), 'a data key');
  removed.edit((file) => file.setIn(['consensus', 'personal_data', 'key_dir'], '.'));
  expect(await removed.cli('wipe')).toMatchObject({ kind: 'wiped', clusterFile: removed.pathOf('n3.cluster.json') });
  const files = readdirSync(removed.pathOf(), { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  const left = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join();
  expect(['color', 'a data key', 'node.wiping'].filter((text) => left.includes(text))).toEqual(['node.wiping']);
  const readClusterFile = () => JSON.parse(readFileSync(removed.pathOf('n3.cluster.json'), 'utf8'));
  const { clusterId } = readClusterFile();
  await removed.cli('wipe', '--forget-cluster');
  expect(readClusterFile()).toEqual({ forgotten: { clusterId, members: ['n1', 'n2', 'n3'] } });
  expect(await removed.cli('wipe')).toMatchObject({ clusterFile: null });
});
