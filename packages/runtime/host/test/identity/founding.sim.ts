// @module-tag slow
import { expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { inWorld } from '../../../../../test/world/world.ts';
import { clusterIds, inCluster, NETWORKED, put, ready, setMembers, startBlank, valuesAt } from './cluster.ts';

const AN_ID = [expect.stringMatching(/^[0-9a-f]{32}$/)];
const NO_FILES = { identity: { hasFiles: false } };

it.for(['raft', 'pbft', 'crdt'])(
  '%s: a quorum founds the cluster, and a late founder joins its first epoch',
  (mechanism) =>
    inCluster(mechanism, 'abcd', { late: ['a'] }, async (world) => {
      await ready(world, 'bcd');
      await put(world, 'b', 'blue');
      await world.join('a');
      await ready(world, 'abcd');
      await world.simulation.pass(4000);
      expect(clusterIds(world, 'abcd')).toEqual(AN_ID);
      expect([world.node('a').epoch.number, await valuesAt(world, 'a')]).toEqual([1, ['blue']]);
    }),
);

it('crdt: a founder gives silent peers three seconds to answer before it serves', () =>
  inCluster('crdt', 'abc', { late: ['a', 'b', 'c'] }, async (world) => {
    for (const id of 'bc') world.network.cutPower(id);
    const started = world.join('a');
    await world.simulation.pass(2900);
    expect(world.node('a').isReady).toBe(false);
    await started;
    await ready(world, 'a', 1000);
  }));

it.for(['crdt', 'gossip'])(
  '%s: a founder that joins the first epoch is ready only once it has caught up',
  (mechanism) =>
    inCluster(mechanism, 'abc', { late: ['c'] }, async (world) => {
      await ready(world, 'ab');
      await put(world, 'a', 'blue');
      await world.simulation.pass(3000);
      world.host('c').file = { ...world.host('c').file, joins: true };
      world.loses = ({ to }) => to === 'c';
      await world.join('c');
      await world.simulation.pass(3000);
      expect(world.node('c').unreadiness?.message).toContain('it is fetching the state from');
      world.loses = () => false;
      await ready(world, 'c');
      expect(await valuesAt(world, 'c')).toEqual(['blue']);
    }),
);

it('crdt: a founder that wrote before it learned the ID keeps its writes when it returns in a later epoch', () =>
  inCluster('crdt', 'abc', { late: ['a', 'b'] }, async (world) => {
    await put(world, 'c', 'blue');
    world.kill('c');
    await Promise.all([world.join('a'), world.join('b')]);
    await setMembers(world, 'a', 'abc');
    await world.restart('c');
    await world.simulation.pass(10_000);
    expect([world.node('c').epoch.number, await valuesAt(world, 'a')]).toEqual([2, ['blue']]);
  }));

it('founders that crash and lose links while they vote choose one ID', async () => {
  for (let seed = SEED; seed < SEED + 8; seed++)
    await inCluster('raft', 'abcde', { seed }, async (world) => {
      const { random } = world.simulation;
      const ids = 'abcde'.split('');
      for (let i = 0; i < 6; i++) {
        const [one, other] = random.sample(ids, 2);
        world.cut(one!, other!);
        await world.simulation.pass(random.nextInt(random.pick([5, 5, 4000])));
        await world.restart(random.pick(ids));
      }
      world.heal();
      await ready(world, 'abcde');
      expect(clusterIds(world, 'abcde')).toEqual(AN_ID);
    });
});

it.for(['raft', 'pbft', 'quorum'])(
  "%s: a late founder of a newer release takes the cluster's feature version",
  async (mechanism) => {
    const options = {
      ...NETWORKED,
      mechanisms: [mechanism],
      nodes: ['a', 'b', 'c', 'd'],
      late: ['d'],
      featureVersion: 5,
    };
    await inWorld(options, async (world) => {
      await ready(world, 'abc');
      await put(world, 'a', 'blue');
      options.featureVersion = 6;
      await world.restart('d');
      await ready(world, 'd');
      expect(world.node('d').epoch).toEqual(world.node('a').epoch);
      await world.restart('d');
      await ready(world, 'd');
      expect(await valuesAt(world, 'd')).toEqual(['blue']);
    });
  },
);

it('a late founder with other settings stays out', () => {
  const options = {
    ...NETWORKED,
    mechanisms: ['raft'],
    nodes: ['a', 'b', 'c'],
    late: ['c'],
    config: { maxPending: 99 },
  };
  return inWorld(options, async (world) => {
    await ready(world, 'ab');
    options.config = { maxPending: 98 };
    await world.restart('c');
    await world.simulation.pass(30_000);
    expect(world.node('c').isReady).toBe(false);
    expect(world.node('c').epoch.config).toMatchObject({ maxPending: 98 });
  });
});

it('a founder that starts after the first epoch is admitted in a new one', () =>
  inCluster('raft', 'abc', { late: ['c'] }, async (world) => {
    await ready(world, 'ab');
    await world.node('a').migration.start({ mechanism: 'raft', store: { historyRevisions: 5000 } });
    await world.join('c');
    await ready(world, 'abc');
    expect([world.node('c').epoch.number, clusterIds(world, 'abc')]).toEqual([3, AN_ID]);
  }));

it('a blank founder of a cluster that has grown founds no other while its peers are away', () =>
  inCluster('raft', 'a', { joiners: ['b'] }, async (world) => {
    await world.join('b');
    await setMembers(world, 'a', 'ab');
    world.kill('b');
    await startBlank(world, 'a');
    await world.simulation.pass(20_000);
    expect(world.node('a').isMember).toBe(false);
    expect(world.node('a').identity.waiting).toMatch(/Start b\. .*hypersync recover --force-new-cluster/);
  }));

it.for([
  ['with cluster files, while the third is away', {}, true],
  ['without cluster files, while the third answers', NO_FILES, false],
] as const)('two blank members of three found no cluster %s', ([, options, isAway]) =>
  inCluster('raft', 'abc', options, async (world) => {
    await ready(world, 'abc');
    if (isAway) world.kill('c');
    await startBlank(world, 'ab');
    await world.simulation.pass(20_000);
    for (const id of 'ab') {
      expect(world.node(id).unreadiness?.message).toContain('are no quorum without it');
      await expect(world.node(id).read('color', { level: 'eventual' })).rejects.toMatchObject({ code: 'HS-2020' });
    }
  }),
);

it('without a cluster file, a blank founder does not trust a member that may have missed it', () =>
  inCluster('raft', 'abc', { ...NO_FILES, late: ['c'] }, async (world) => {
    await ready(world, 'ab');
    world.kill('b');
    await world.restart('a');
    await world.join('c');
    await world.simulation.pass(10_000);
    expect(world.node('c').identity.waiting).toMatch(/may have voted before.* Start b\./);
    await world.restart('b');
    await ready(world, 'abc');
  }));

it('without a cluster file, a late founder completes the quorum of a member that has run since the founding', () =>
  inCluster('raft', 'abc', { ...NO_FILES, late: ['c'] }, async (world) => {
    await put(world, 'a', 'blue');
    world.kill('a');
    await world.join('c');
    await ready(world, 'bc');
    expect(await valuesAt(world, 'c')).toEqual(['blue']);
  }));

it('a second cluster stops serving for good when a member of the first returns, and both raise an alarm', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    await put(world, 'c', 'blue');
    world.kill('c');
    await startBlank(world, 'ab', 'host');
    world.oracle.forgetCluster();
    world.oracle.allowDamage();
    await ready(world, 'ab');
    await put(world, 'a', 'red');
    await put(world, 'b', 'red');
    await world.restart('c');
    await world.simulation.pass(2000);
    expect(world.node('c').identity.alarms.map(({ peer }) => peer)).toEqual(['a', 'b']);
    expect(world.node('a').identity.alarms).toMatchObject([{ kind: 'foreign-cluster', peer: 'c' }]);
    expect(world.node('c').ended).toBeNull();
    world.kill('c');
    await world.restart('a');
    for (const id of 'ab') await expect(put(world, id, 'green')).rejects.toThrow('names of an older one');
  }));

it('a second cluster stops although its epoch is later than that of the first, whose members go on', () =>
  inCluster('raft', 'a', { joiners: ['b', 'c'] }, async (world) => {
    for (const id of 'bc') await world.join(id);
    await setMembers(world, 'a', 'abc');
    await ready(world, 'abc');
    await put(world, 'b', 'blue');
    for (const id of 'bc') world.kill(id);
    world.isJudged = (host) => host !== 'a';
    await startBlank(world, 'a', 'host');
    for (const historyRevisions of [5000, 6000, 7000])
      await world.node('a').migration.start({ mechanism: 'raft', store: { historyRevisions } });
    for (const id of 'bc') await world.restart(id);
    await world.simulation.pass(20_000);
    await expect(put(world, 'a', 'red')).rejects.toThrow('names of an older one');
    expect(world.node('b').identity.alarms).toMatchObject([{ kind: 'foreign-cluster', peer: 'a' }]);
    expect(await valuesAt(world, 'c')).toEqual(['blue']);
  }));

it('a cluster that an operator has rebuilt goes on when one old host returns, and raises an alarm', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    await put(world, 'c', 'blue');
    world.kill('c');
    for (const id of 'ab') world.forgetCluster(id);
    world.oracle.forgetCluster();
    world.oracle.allowDamage();
    for (const id of 'ab') await world.restart(id);
    await ready(world, 'ab');
    await put(world, 'a', 'red');
    await world.restart('c');
    await world.simulation.pass(5000);
    await put(world, 'b', 'green');
    expect(world.node('a').identity.alarms).toMatchObject([{ kind: 'foreign-cluster', peer: 'c' }]);
    expect([await valuesAt(world, 'a'), world.node('c').isReady]).toEqual([['green'], false]);
  }));

it.for([
  ['raft', 'abc'],
  ['raft', 'a'],
  ['crdt', 'ab'],
] as const)('%s with "%s": members that are all blank wait', ([mechanism, ids]) =>
  inCluster(mechanism, ids, {}, async (world) => {
    await ready(world, ids);
    await put(world, 'a', 'blue');
    await world.simulation.pass(1000);
    await startBlank(world, ids);
    await world.simulation.pass(10_000);
    for (const id of ids) expect(world.node(id).isReady).toBe(false);
    expect(world.node('a').identity.waiting).toMatch(
      /No member has its data.*Keep applications away.*--forget-cluster.*repeat the revocations/,
    );
  }),
);
