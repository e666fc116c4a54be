import { rmSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';
import { MemberProgress } from '../../../runtime/host/src/health/member-progress.ts';
import { FakeUpgrades, statusAt } from '../../../runtime/host/test/fake-upgrades.ts';

it.for(['raft', 'crdt', 'quorum', 'paxos', 'merkle-tree', 'vector-clock'])(
  'one %s node grows to three and shrinks again with its data',
  (mechanism) =>
    inServedCluster({ mechanisms: [mechanism], nodes: ['a'], joiners: ['b', 'c'] }, async (cluster) => {
      const [a, b, c] = cluster.members;
      await a.cli('propose color blue');
      await Promise.all([b.start(), c.start()]);
      for (const { id } of [b, c]) await a.cli(...cluster.addCommand(id));
      await c.cli('status --wait 30');
      await c.cli('members remove a');
      const warned = { code: 0, stderr: expect.stringContaining('tolerates no failure') };
      expect(await c.run('members remove b')).toMatchObject(warned);
      await c.cli('propose size one');
      expect((await c.run('read color')).stdout).toMatch(/^blue/);
    }),
);

it('members add exits with 83 if the new member does not serve', () =>
  inServedCluster({ mechanisms: ['raft'], nodes: ['a', 'b', 'c'], joiners: ['d'] }, async (cluster) => {
    const { world, members } = cluster;
    await cluster.member('d').start();
    world.onBoundary = (id, what) => {
      if (id === 'd' && what === 'before it keeps epoch 2') world.kill('d');
    };
    const partial = { code: 83, stderr: expect.stringContaining('"d" is a member, but does not serve yet') };
    expect(await members[0].run(...cluster.addCommand('d'))).toMatchObject(partial);
  }));

it('a crdt member that is still switching epochs does not count as lost', async () => {
  const { recordStart } = MemberProgress.prototype;
  let wasSlow = false;
  // Between two epochs, b has stopped one mechanism and has not started the next.
  using _ = vi.spyOn(MemberProgress.prototype, 'recordStart').mockImplementation(async function (
    this: MemberProgress,
    member,
  ) {
    if (member.self === 'b' && member.genesis.epoch.number === 2) {
      wasSlow = true;
      await new Promise((resolve) => setTimeout(resolve, 1500));
    }
    return recordStart.call(this, member);
  });
  await inServedCluster({ mechanisms: ['crdt'], nodes: ['a', 'b', 'c'] }, async ({ members: [, , c] }) => {
    await c.cli('members remove a');
    expect(await c.run('members remove b')).toMatchObject({ code: 0 });
  });
  expect(wasSlow).toBe(true);
});

it('a single gossip node accepts a broadcast, which has an empty key', () =>
  inServedCluster({ mechanisms: ['gossip'], nodes: ['a'] }, async ({ members: [a] }) => {
    expect(await a.run('propose', '', 'hello')).toMatchObject({ code: 0 });
  }));

it('a command that reaches too few Byzantine members gives the one to run on each', () =>
  inServedCluster({ mechanisms: ['simple-bft', 'raft'], nodes: FOUR_NODES }, async ({ members }) => {
    const [a, b, ...others] = members;
    expect((await a.run('members remove n4')).stderr).toContain('HS-2014');
    // A command finds other members by the configurations beside its own.
    for (const { configuration } of [b, ...others]) rmSync(configuration);
    const refused = await a.run('migrate start --to raft --allow-weaker');
    expect(refused).toMatchObject({ code: 64, stderr: expect.stringContaining('--api') });
    const command = /hypersync (migrate .*? --partial)/.exec(refused.stderr)![1]!;
    const answers = await Promise.all([a.run(command), b.run(`${command} --api ${b.api}`)]);
    for (const { stdout } of answers) expect(stdout).toContain('raft, epoch 2');
  }));

it('a holder of most of the capped stake cannot abort an upgrade alone, so the command asks another member', () => {
  const member = (id: string) => ({ weight: id === 'a' ? 100 : 1 });
  const options = {
    mechanisms: ['proof-of-stake'],
    nodes: ['a', 'b', 'c', 'd'],
    config: { weighting: 'capped' },
    member,
  };
  return inServedCluster(options, async ({ members }) => {
    const fakes = members.map(({ node }) => {
      const fake = new FakeUpgrades();
      fake.status = { ...statusAt({ state: 'restarting' }, 'upgraded'), requests: [] };
      fake.afterRequest = [statusAt({ state: 'rolled-back' }, 'reverted')];
      return (node.upgrades = fake);
    });
    await members[0].run('upgrade abort');
    expect(fakes.map(({ requests }) => requests.length)).toEqual([1, 1, 0, 0]);
  });
});

it('the others remove the holder of most of the capped stake while it is down', () => {
  const member = (id: string) => ({ weight: id === 'e' ? 100 : 1 });
  const nodes = ['a', 'b', 'c', 'd', 'e'];
  const options = { mechanisms: ['proof-of-stake'], nodes, config: { weighting: 'capped' }, member };
  return inServedCluster(options, async ({ members: [a], world }) => {
    await a.cli('propose color blue');
    world.kill('e');
    await a.cli('members remove e');
    expect(a.node.epoch.members.map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd']);
  });
});

it('a Byzantine cluster says that a new node does not list one of the members that are asked', () =>
  inServedCluster({ mechanisms: ['pbft'], nodes: ['a', 'b', 'c', 'd'], joiners: ['e'] }, async (cluster) => {
    const host = cluster.world.host('e');
    host.file = { ...host.file, peers: ['a', 'b', 'c'] };
    await cluster.member('e').start();
    const { stderr } = await cluster.member('d').run(...cluster.addCommand('e'));
    expect(stderr).toMatch(/"e" is running.*does not list node "d".*"peers"/);
  }));

it('proof-of-stake answers writes with the default timeouts while its large holder is down', () => {
  const member = (id: string) => ({ weight: id === 'd' ? 100 : 1 });
  const options = { mechanisms: ['proof-of-stake'], nodes: ['a', 'b', 'c', 'd'], member, realDurations: true };
  return inServedCluster(options, async ({ members: [a], world }) => {
    await a.cli('put first 1');
    world.kill('d');
    for (const key of ['x', 'y', 'z']) {
      expect(await a.run(`put ${key} 1`)).toMatchObject({ code: 0 });
      expect((await a.node.propose({ key, value: '2' })).certificate).not.toHaveLength(0);
    }
  });
});

it('proof-of-stake answers a write and a read with the default timeouts', () =>
  inServedCluster({ mechanisms: ['proof-of-stake'], nodes: FOUR_NODES, realDurations: true }, async ({ members }) => {
    const [a, b] = members;
    await a.cli('propose color blue');
    expect((await b.run('read color')).stdout).toMatch(/^blue/);
  }));

it('a repeated replacement says that the member already has the key and the address', () =>
  inServedCluster({ mechanisms: ['raft'], nodes: ['a', 'b', 'c'], joiners: ['d'] }, async (cluster) => {
    const [a] = cluster.members;
    await cluster.member('d').start();
    const operands = cluster.addCommand('d').slice(2);
    await a.cli('members', 'replace', 'c', ...operands);
    for (const name of ['c', 'd'])
      expect((await a.run('members', 'replace', name, ...operands)).stderr).toContain(
        '"d" already has this key and address',
      );
  }));
