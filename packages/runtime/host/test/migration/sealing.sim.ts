import { fromUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const QUORUM = { mechanism: 'quorum' };

/** Waits until these members have confirmed to each other that they began the epoch alike. */
async function expectOneGenesis(world: World, ids: readonly NodeId[], epoch: number): Promise<void> {
  const hasHeardAll = (id: NodeId): boolean => {
    const { epoch: own, migration } = world.node(id);
    return own.number === epoch && ids.every((other) => migration.agreement[other] !== null);
  };
  await world.waitFor(() => ids.every(hasHeardAll), 20_000, `the members did not meet in epoch ${epoch}`);
  for (const id of ids) expect(Object.values(world.node(id).migration.agreement)).not.toContain(false);
}

/** Resolves to the value that was asked for, or to the error's code. */
function ask(world: World, id: NodeId, setting: string, value: number): Promise<string> {
  const { migration, epoch } = world.node(id);
  return migration.start({ mechanism: epoch.mechanism, config: { [setting]: value } }).then(
    () => String(value),
    (error: { code: string }) => error.code,
  );
}

/** Leaves a write that has timed out on the disk of one member. */
async function writeOnlyAt(world: World, id: NodeId, value: string): Promise<void> {
  world.loses = ({ from, bytes }) => from === id && bytes.length > 1_000;
  const padded = value.padEnd(2_000);
  await expect(world.node(id).propose({ key: 'door', value: padded }, { timeoutMs: 500 })).rejects.toThrow();
  await world.restart(id);
  world.loses = () => false;
}

async function readAt(world: World, id: NodeId, level: 'linearizable' | 'eventual'): Promise<string> {
  return fromUtf8((await world.node(id).read('door', { level })).values[0]!).trim();
}

it('quorum: of two changes while a member goes down, one fails', async () => {
  await inWorld({ mechanisms: ['quorum'], nodes: ['a', 'b', 'c'], realDurations: true }, async (world) => {
    await world.node('c').propose({ key: 'door', value: 'shut' });
    await world.simulation.pass(3_000);
    world.loses = ({ from }) => from === 'c';
    // The second request arrives while the members wait for the registers of the third.
    const first = ask(world, 'b', 'maxHints', 1002);
    await world.simulation.pass(700);
    const second = ask(world, 'a', 'maxHints', 1001);
    await world.simulation.pass(100);
    world.kill('c');
    const results = await Promise.all([first, second]);

    world.loses = () => false;
    await world.restart('c');
    await expectOneGenesis(world, ['a', 'b', 'c'], 2);
    expect(results.toSorted()).toEqual([String(world.node('a').epoch.config['maxHints']), 'HS-2054']);
    await world.node('c').propose({ key: 'door', value: 'open' });
  });
});

it.each([
  ['quorum', 'maxHints', { faultyStores: 1 }],
  ['quorum', 'maxHints', { readPercent: 26 }],
  ['geometric-consensus', 'maxRounds', {}],
  ['riemannian-barycenter', 'maxRounds', {}],
])('%s: if each half of the members is asked for another %s, one half fails (%o)', async (id, setting, config) => {
  for (const seed of [1, 2, 3])
    await inWorld({ mechanisms: [id], nodes: FOUR, config, seed }, async (world) => {
      world.network.impair('a', 'c', { delayMs: 30 });
      world.network.impair('b', 'c', { delayMs: 30 });
      world.network.impair('c', 'a', { delayMs: 30 });
      world.network.impair('d', 'a', { delayMs: 30 });
      const results = await Promise.all(FOUR.map((via, i) => ask(world, via, setting, i < 2 ? 61 : 62)));

      await expectOneGenesis(world, FOUR, 2);
      const winner = String(world.node('a').epoch.config[setting]);
      expect(results.toSorted()).toEqual([winner, winner, 'HS-2054', 'HS-2054']);
    });
});

it.each([{}, { faultyStores: 1 }])(
  'quorum: a failed write reaches all members or none in the next epoch (%o)',
  async (config) => {
    await inWorld({ mechanisms: ['quorum'], nodes: [...FOUR, 'e'], config }, async (world) => {
      await world.node('a').propose({ key: 'door', value: 'old' });
      await writeOnlyAt(world, 'c', 'new');
      expect([await readAt(world, 'a', 'eventual'), await readAt(world, 'c', 'eventual')]).toEqual(['old', 'new']);

      world.loses = ({ from, to, channel }) => channel === 1 && from === 'c' && to === 'a';
      await world.migrate({ ...QUORUM, members: FOUR.map((id) => world.member(id)) }, {});
      await expectOneGenesis(world, FOUR, 2);
      const values = new Set<string>();
      for (const id of FOUR) values.add(await readAt(world, id, 'linearizable'));
      expect(values.size).toBe(1);
    });
  },
);

it.each([1, 2, 3])('quorum: the members agree after all of them crash at the stored vote %i', async (votes) => {
  await inWorld({ mechanisms: ['quorum'], nodes: ['a', 'b', 'c'] }, async (world) => {
    await world.node('a').propose({ key: 'door', value: 'old' });
    await writeOnlyAt(world, 'c', 'new');
    world.loses = ({ from, to, channel }) => channel === 1 && from === 'c' && to === 'a';
    let stored = 0;
    world.onBoundary = (_, what) => {
      if (what === 'after it stored its vote' && ++stored === 2 * votes) for (const id of 'abc') world.kill(id);
    };
    void ask(world, 'b', 'maxHints', 1001);
    await world.waitFor(() => world.isDead('a'), 10_000, 'the members did not vote');

    world.loses = () => false;
    for (const id of 'ab') await world.restart(id);
    await expectOneGenesis(world, ['a', 'b'], 2);
    await world.restart('c');
    await expectOneGenesis(world, ['a', 'b', 'c'], 2);
  });
});

it('quorum: a member that is a quorum by its weight can be switched off as soon as it has removed itself', () => {
  const member = (id: NodeId) => ({ weight: id === 'a' ? 100 : 1 });
  return inWorld({ mechanisms: ['quorum'], nodes: FOUR, member }, async (world) => {
    await world.node('a').propose({ key: 'door', value: 'open' });
    for (const id of 'bcd') world.network.impair('a', id, { delayMs: 50 });
    await world.node('a').migration.start({ ...QUORUM, members: world.node('a').epoch.members.slice(1) });
    world.kill('a');

    await expectOneGenesis(world, ['b', 'c', 'd'], 2);
    expect(await readAt(world, 'b', 'linearizable')).toBe('open');
  });
});
