// The compatibility suite raises what the releases really stored. These tests cover the order of events.
import { fromUtf8 } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../../test/strict.ts';
import { inServedCluster } from '../../../../../test/world/served-cluster.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const NODES = ['a', 'b', 'c', 'd'];

async function inOldCluster(mechanism: string, featureVersion: number, scenario: (world: World) => Promise<void>) {
  const options = {
    nodes: NODES,
    reporting: true,
    identity: {},
    member: (id: string) => ({ publicKey: id }),
    joiners: ['e'],
  } as const;
  await inWorld({ ...options, mechanisms: [mechanism, 'raft', 'paxos'], featureVersion }, async (world) => {
    await world.simulation.pass(2000);
    await world.node('a').propose({ key: 'color', value: 'blue' }, { timeoutMs: 60_000 });
    await world.simulation.pass(2000);
    await scenario(world);
  });
}

/** Health changes with time alone, which wakes no waiter of the world. */
async function until(world: World, condition: () => boolean): Promise<void> {
  for (let waitedMs = 0; waitedMs < 90_000 && !condition(); waitedMs += 100) await world.simulation.pass(100);
}

async function upgrade(world: World, ids: readonly string[]): Promise<void> {
  await Promise.all(ids.map((id) => world.upgrade(id)));
}

async function expectRaised(world: World, ids: readonly string[]): Promise<void> {
  const isRaised = (id: string): boolean => world.node(id).isReady && world.node(id).epoch.featureVersion === 5;
  await until(world, () => ids.every(isRaised));
  expect(ids.filter((id) => !isRaised(id)).map((id) => world.node(id).unreadiness)).toEqual([]);
  for (const id of ids)
    expect((await world.node(id).read('color')).values.map((one) => fromUtf8(one))).toEqual(['blue']);
  await world.node(ids.at(-1)!).propose({ key: 'size', value: 'large' });
}

const backupVersions = (world: World): (number | null)[] =>
  NODES.map((id) => {
    const epoch = world.upgraded.get(id)?.latest?.genesis.epoch;
    return epoch === undefined ? null : (epoch.featureVersion ?? 1);
  });

describe.for([
  ['raft', 1],
  ['paxos', 3],
  ['pbft', 2],
  ['proof-of-stake', 4],
  ['quorum', 3],
  ['crdt', 3],
  ['merkle-tree', 4],
] as const)('%s at feature version %i', ([mechanism, version]) => {
  it('refuses requests until the last member is upgraded, and then saves backups and raises', () =>
    inOldCluster(mechanism, version, async (world) => {
      const logged: string[] = [];
      world.onEvent = (event, host) => {
        if (host === 'b' && event.type === 'readiness' && event.reason !== null) logged.push(event.reason.message);
      };
      await upgrade(world, ['a', 'b', 'c']);
      await world.simulation.pass(10_000);
      const node = world.node('b');
      const message = `Node "b" takes no requests while the cluster is at feature version ${version}. The members wait for the upgrade of "d".`;
      expect(node.health).toMatchObject({ ready: false, reason: { message } });
      const soon = { timeoutMs: 100 };
      for (const request of [
        () => node.propose({ key: 'color', value: 'red' }, soon),
        () => node.read('color', soon),
        () => node.entries(soon),
        () => node.store.execute({ type: 'grant', lease: 1, ttlSeconds: 5 }, soon),
        () => node.store.watch({ key: new Uint8Array(1) }, soon).next(),
      ])
        await expect(request()).rejects.toMatchObject({ code: 'HS-2059', message });
      for (const id of ['a', 'd'])
        expect((await world.node(id).migration.plan({ mechanism })).problem).toContain('the upgrade of "d"');
      expect(backupVersions(world)).toEqual([null, null, null, null]);
      expect(logged).toEqual([message]);

      const waiting = node.read('color', { timeoutMs: 120_000 });
      await upgrade(world, ['d']);
      expect((await waiting).values).toHaveLength(1);
      await expectRaised(world, NODES);
      expect(backupVersions(world)).toEqual([version, version, version, version]);
    }));

  it('raises when a lost member is replaced, which a cluster of the smallest size needs', () =>
    inOldCluster(mechanism, version, async (world) => {
      world.wipe('d');
      await upgrade(world, ['a', 'b', 'c']);
      await world.join('e');
      await world.simulation.pass(15_000);
      const next = ['a', 'b', 'c', 'e'];
      const members = next.map((id) => world.member(id));
      await world.migrate({ mechanism, members }, { allowWeaker: true, timeoutMs: 120_000 });
      await expectRaised(world, next);
      expect(backupVersions(world)).toEqual([version, version, version, null]);
    }));

  it.for(['host', 'data'])('raises when a member that has lost its %s is removed', (lost) =>
    inOldCluster(mechanism, version, async (world) => {
      world.wipe('d');
      if (lost === 'data') await world.upgrade('d');
      const staying = ['a', 'b', 'c'];
      await upgrade(world, staying);
      // A cluster with an ID readmits the member by itself.
      if (lost === 'data' && version === 4) return expectRaised(world, NODES);
      await world.simulation.pass(15_000);
      expect(world.node('a').health.reason?.message).toMatch(/wait for "d".*hypersync members remove d\./);
      const members = staying.map((id) => world.member(id));
      await world.migrate({ mechanism, members }, { allowWeaker: true, timeoutMs: 120_000 });
      await expectRaised(world, staying);
      expect(backupVersions(world)).toEqual([version, version, version, null]);
    }),
  );
});

it.for([
  ['raft', 1, undefined],
  ['raft', 3, undefined],
  ['raft', 1, { to: 'paxos', allowWeaker: false }],
  ['paxos', 2, { to: 'raft', allowWeaker: false }],
  ['crdt', 3, { to: 'raft', allowWeaker: true }],
  ['quorum', 3, { to: 'raft', allowWeaker: true }],
] as const)('a survivor of %s at feature version %i recovers, and ends up raised', ([mechanism, version, departure]) =>
  inOldCluster(mechanism, version, async (world) => {
    for (const id of NODES) world.kill(id);
    await world.node('a').stop({ drainMs: 0 });
    await world.recover('a', ['a'], departure);
    await world.upgrade('a');
    await expectRaised(world, ['a']);
  }),
);

it.for([[], ['e']])('gossip keeps every event when a lost member makes way for %j', async (joiners) => {
  const options = {
    nodes: NODES,
    joiners,
    reporting: true,
    identity: {},
    mechanisms: ['gossip'],
    featureVersion: 3,
  } as const;
  await inWorld(options, async (world) => {
    const events = Array.from({ length: 40 }, (_, i) => `event ${i}`);
    for (const [i, event] of events.entries()) await world.node(NODES[i % 4]!).propose(event);
    await world.simulation.pass(5000);
    world.wipe('d');
    const staying = ['a', 'b', 'c'];
    await upgrade(world, staying);
    for (const id of joiners) await world.join(id);
    staying.push(...joiners);
    await world.simulation.pass(15_000);
    const target = { mechanism: 'gossip', members: staying.map((id) => world.member(id)) };
    expect((await world.node('a').migration.start(target, { allowWeaker: true })).data).toEqual([]);
    await world.node('b').propose('later');
    await world.simulation.pass(5000);
    for (const id of staying) {
      const { output } = await world.node(id).call('events.read');
      const read = (output as { events: { value: string }[] }).events.map(({ value }) => value);
      expect(read.toSorted()).toEqual([...events, 'later'].toSorted());
    }
  });
});

it.for(['raft', 'crdt'])('%s: a write that a listener has refused does not take effect after the raise', (mechanism) =>
  inServedCluster(
    { mechanisms: [mechanism], featureVersion: 3 },
    async ({ world, members: [upgraded, other, old] }) => {
      world.upgraded.set('n1', null);
      await upgraded.stop();
      await upgraded.start();
      await world.simulation.pass(3000);
      const refusal = { code: 'HS-2059' };
      await expect(upgraded.client.propose('color', 'stale', { timeoutMs: 2000 })).rejects.toMatchObject(refusal);
      await expect(upgraded.client.kv.put('color', 'stale', { timeoutMs: 2000 })).rejects.toMatchObject(refusal);
      const began = performance.now();
      await expect(upgraded.rest('PUT', '/v1/values/color', { value: 'stale' })).rejects.toMatchObject(refusal);
      expect(performance.now() - began).toBeLessThan(1000);
      await old.client.propose('color', 'blue');
      for (const member of [other, old]) {
        world.upgraded.set(member.id, null);
        await member.stop();
        await member.start();
      }
      await world.simulation.pass(15_000);
      await expectRaised(world, ['n1', 'n2', 'n3']);
    },
  ),
);

it('nothing is raised while a member cannot save its backup, and the others say so', () =>
  inOldCluster('raft', 2, async (world) => {
    await upgrade(world, NODES);
    const free = world.fillDisk('c');
    await world.simulation.pass(20_000);
    for (const id of ['a', 'b']) expect(world.node(id).health.reason?.message).toMatch(/"c" \(it|"c" reports HS-2027/);
    expect(world.node('a').epoch.featureVersion).toBe(2);
    free();
    await expectRaised(world, NODES);
  }));

it('an old epoch does not change its mechanism', () =>
  inOldCluster('paxos', 3, async (world) => {
    world.kill('d');
    await upgrade(world, ['a', 'b', 'c']);
    await world.simulation.pass(10_000);
    const members = ['a', 'b', 'c'].map((id) => world.member(id));
    const { problem } = await world.node('a').migration.plan({ mechanism: 'raft', members });
    expect(problem).toContain('only the raise and a change of members are possible');
  }));

it.for([
  ['raft', 1],
  ['pbft', 2],
  ['quorum', 3],
  ['crdt', 4],
] as const)('%s at feature version %i survives a crash at each step of the raise', async ([mechanism, version]) => {
  /** Crashes the victims at a step of "a", and resolves to whether it had that many. */
  const crashAt = async (step: number, victims: readonly string[]): Promise<boolean> => {
    let steps = 0;
    await inOldCluster(mechanism, version, async (world) => {
      await upgrade(world, NODES);
      const seen = new Set<string>();
      world.onBoundary = (id, what, about) => {
        const isNew = id === 'a' && seen.size < seen.add(`${what} ${about}`).size;
        if (isNew && /backup|epoch 2|blob|root|vote|\(prepare/.test(`${what} (${about}`) && ++steps === step)
          for (const victim of victims) world.kill(victim);
      };
      await until(world, () => world.isDead('a') || world.node('a').isReady);
      world.onBoundary = () => {};
      if (world.isDead('a')) await Promise.all(victims.map((id) => world.restart(id)));
      await expectRaised(world, NODES);
    });
    return steps >= step;
  };
  let step = 1;
  while ((await crashAt(step, NODES)) && (await crashAt(step, ['a']))) step += IS_LONG ? 1 : 2;
  expect(step).toBeGreaterThan(5);
});
