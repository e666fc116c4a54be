// Takes installed nodes through the steps of the manual's page on members that are away.
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { NodeHost } from '../harness/nodes.ts';
import { eventually } from '../../world/member.ts';
import { ProcessMember, startCluster } from './cluster.ts';

const POLICY = `version: 1
rules: [{ name: frozen, effect: deny, actions: ["keys:write"], prefixes: [frozen/] }]
`;

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

async function keysAt({ client }: ProcessMember): Promise<string[]> {
  return (await client.kv.list({ prefix: '' })).entries.map(({ key }) => key.text());
}

async function addTwo(cluster: string, mechanism: string, at: ProcessMember): Promise<ProcessMember[]> {
  const configurations = await host.configure(cluster, { ids: ['n4', 'n5'], mechanism, role: null });
  const added = configurations.map((path) => new ProcessMember(host, path));
  await Promise.all(added.map((member) => member.start()));
  const peers = added.map(peerOf);
  const named = peers.map(({ id, address }) => `${id}=${address}`);
  await at.cli('members', 'add', ...named, '--public-key', peers.map((peer) => peer['public_key']).join());
  return added;
}

function peerOf({ id, settings }: ProcessMember): Record<string, string> {
  return settings.peers.find((peer: { id: string }) => peer.id === id);
}

it.for([
  ['crdt', { maxStateBytes: 2_000_000 }],
  ['merkle-tree', { maxStateBytes: 2_000_000 }],
  ['vector-clock', { maxSiblings: 8 }],
] as const)(
  'under %s, a member returns from a new address to other members, limits and rules, and its writes are merged',
  async ([mechanism, limits]) => {
    const [a, b, away] = await startCluster(host, mechanism, mechanism, 3);
    await a.client.kv.put('deleted', 'x');
    await eventually(async () => expect(await keysAt(away)).toEqual(['deleted']));
    // A member knows the lag of another from its last report, which it stores when it shuts down.
    await eventually(async () => {
      expect((await a.rest('GET', '/v1/cluster')).health.members[2]).toMatchObject({ id: away.id, lag: 0 });
    });
    await Promise.all([a.kill('SIGTERM'), b.kill()]);
    await away.client.kv.put('offline', 'x');
    await away.kill();
    await Promise.all([a.start(), b.start()]);

    await a.client.kv.delete('deleted');
    await b.client.kv.put('meanwhile', 'x');
    const policy = join(host.folder, 'policy.yaml');
    writeFileSync(policy, POLICY);
    await a.cli('access', 'apply', policy);
    await a.cli('migrate', 'start', '--to', mechanism, '--protocol-config', JSON.stringify(limits));
    const added = await addTwo(mechanism, mechanism, a);
    await a.cli('members', 'remove', b.id);
    await b.kill();
    await eventually(async () => expect((await a.run('status')).stdout).toMatch(/"n3" is \d+ updates behind/));

    const port = await freePort();
    away.edit((file) => file.setIn(['consensus', 'bind_address'], `127.0.0.1:${port}`));
    await away.start();
    for (const member of [away, a, ...added]) {
      await eventually(async () => expect(await keysAt(member)).toEqual(['meanwhile', 'offline']));
      await member.untilConnected();
    }
    await expect(away.client.kv.put('frozen/key', 'x')).rejects.toThrow(/frozen/);
    expect(await a.run('check')).toMatchObject({ code: 0 });
    expect(await away.rest('GET', '/v1/cluster/mechanism')).toMatchObject({ config: limits });
  },
);

it('a member is not ready while its state is full', async () => {
  const [member] = await startCluster(host, 'full', 'crdt', 1);
  await member.cli('migrate', 'start', '--to', 'crdt', '--protocol-config', '{"maxStateBytes":2000000}');
  const fill = async () => {
    for (let i = 0; i < 100; i++) await member.client.kv.put(`large/${i}`, 'x'.repeat(50_000));
  };
  await expect(fill()).rejects.toMatchObject({ code: 'HS-2060' });
  const { stdout, stderr } = await member.run('status');
  expect(stdout).toContain('is not ready');
  expect(stderr).toContain('refuses writes');
  await member.client.kv.delete({ prefix: 'large/' });
  expect(await member.run('status')).toMatchObject({ code: 0 });
});

it('a member returns after all members that it knows were replaced, once its file names a current one', async () => {
  const [a, b, away] = await startCluster(host, 'replaced', 'crdt', 3);
  await away.kill();
  await a.client.kv.put('meanwhile', 'x');
  const [current] = await addTwo('replaced', 'crdt', a);
  await eventually(async () => expect(await keysAt(current!)).toEqual(['meanwhile']));
  await current!.cli('members', 'remove', a.id, b.id);
  await Promise.all([a.kill(), b.kill()]);

  away.edit((file) => file.addIn(['consensus', 'peers'], peerOf(current!)));
  await away.start();
  await eventually(async () => expect(await keysAt(away)).toEqual(['meanwhile']));
});

it('members that were removed together stop taking writes when they return', async () => {
  const [a, b, c] = await startCluster(host, 'removed', 'crdt', 3);
  await Promise.all([b.kill(), c.kill()]);
  await a.cli('members', 'remove', b.id, c.id, '--allow-weaker');
  await Promise.all([b.start(), c.start()]);
  for (const member of [b, c])
    await eventually(async () => {
      await expect(member.rest('PUT', '/v1/values/late', { value: 'x' })).rejects.toMatchObject({ code: 'HS-2052' });
    });
});

it('an old copy is refused although its only peer crashed soon after the lost writes', async () => {
  const [a, b] = await startCluster(host, 'copied', 'vector-clock', 2);
  const data = join(b.configuration, '../data');
  b.signal('SIGSTOP');
  cpSync(data, `${data}.copy`, { recursive: true });
  b.signal('SIGCONT');
  const storedMarks = () => readFileSync(join(a.configuration, '../data/lives'), 'hex');
  for (let i = 0; i < 5; i++) {
    const before = storedMarks();
    await b.client.kv.put(`lost/${i}`, 'x');
    await expect.poll(storedMarks, { timeout: 30_000 }).not.toBe(before);
  }
  await a.kill();
  await b.kill();

  rmSync(data, { recursive: true });
  renameSync(`${data}.copy`, data);
  await b.start();
  for (let i = 0; i < 20; i++) await b.rest('PUT', `/v1/values/new/${i}`, { value: 'x' });
  await a.start();
  await eventually(() => expect(b.rest('GET', '/v1/values/new/0')).rejects.toMatchObject({ code: 'HS-2024' }));
  expect(await keysAt(a)).not.toContain('new/19');

  await a.kill();
  await b.kill('SIGTERM');
  rmSync(join(data, 'excluded'));
  await b.start();
  expect(await keysAt(b)).toContain('new/19');
});
