import type { NodeId } from '@hypersync/interface';
import { ATTACKERS } from '@hypersync/testkit/consensus';
import { expect, it } from 'vitest';
import { encodeEpoch } from '../../../src/epoch/epoch.ts';
import { unchangedEpoch, withConfiguredWeights } from '../../../src/governance/requests.ts';
import type { MigrationOptions, MigrationTarget } from '../../../src/migration/coordinator.ts';
import { stakeHistoryOf } from '../../../src/node/governance-report.ts';
import { startBackup } from '../../../src/service/backup.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const TIMEOUT = 60_000;
const member = (id: NodeId) => ({ publicKey: id });
const GOVERNED = { governance: {}, member, mechanisms: ['pbft', 'raft'], nodes: FOUR };
const STAKE = { mechanism: 'pbft', governance: { stakes: { a: 5000 } } };

const reach = (world: World, epoch: number, ids = FOUR) =>
  world.waitFor(() => ids.every((id) => world.node(id).epoch.number >= epoch), TIMEOUT, `no epoch ${epoch}`);
const ask = (world: World, ids: readonly NodeId[], target: MigrationTarget, options: MigrationOptions = {}) =>
  Promise.all(ids.map((id) => world.node(id).migration.start(target, options)));

/** Ends the epoch as the governors of `c` and `d` do when its time is up. */
async function renew(world: World): Promise<void> {
  const { genesis } = world.node('c').member;
  const next = unchangedEpoch(genesis, genesis.epoch.number + 1);
  const sign = { nextEpoch: next.number, metadata: encodeEpoch(next) };
  for (const id of ['c', 'd']) void world.node(id).member.driver.seal(sign, []);
  await reach(world, next.number);
}

/** Lets `rival` end the epoch while `a` and `b` run their preflight checks. */
function interrupt(world: World, rival: () => Promise<unknown>): void {
  let running: Promise<unknown> | undefined;
  for (const id of ['a', 'b'])
    world.node(id).epochChecks.add(async (_next, coordinator) => {
      if (coordinator === id) await (running ??= rival());
    });
}

it('plans each kind of change again after it has lost to a scheduled epoch', async () => {
  await inWorld({ ...GOVERNED, joiners: ['e'] }, async (world) => {
    const a = world.node('a');
    const race = async (target: MigrationTarget): Promise<void> => {
      const before = a.epoch.number;
      interrupt(world, () => renew(world));
      const plans = await ask(world, ['a', 'b'], target, { allowWeaker: true });
      expect(plans.map(({ to }) => to.number)).toEqual([before + 2, before + 2]);
      await reach(world, before + 2);
    };
    await race(STAKE);
    expect(stakeHistoryOf(a).filter(({ epoch }) => epoch > 1)).toMatchObject([{ member: 'a', amount: 4000 }]);
    await race({ mechanism: 'pbft', store: { historyRevisions: 5000 } });
    expect(a.epoch.store).toEqual({ historyRevisions: 5000 });
    await world.join('e');
    await race({
      mechanism: 'pbft',
      members: [...a.epoch.members, { id: 'e', address: '', weight: 1, ...member('e') }],
    });
    expect(withConfiguredWeights(a.member.genesis).map(({ id, weight }) => id + weight)).toEqual([
      'a1',
      'b1',
      'c1',
      'd1',
      'e1',
    ]);
    await race({ mechanism: 'raft' });
    await race({ mechanism: 'raft', governance: null });
    expect(a.epoch).not.toHaveProperty('governance');
  });
});

it('carries out a request once although its members receive it in different epochs', async () => {
  await inWorld(GOVERNED, async (world) => {
    const early = ask(world, ['a'], STAKE, { fromEpoch: 1 });
    await world.waitFor(() => world.node('a').migration.phase === 'sealing', TIMEOUT, 'a does not ask for the end');
    await renew(world);
    await renew(world);
    await Promise.all([early, ask(world, ['b'], STAKE, { fromEpoch: 1 })]);
    await reach(world, 4);
    // The first has already been carried out, and the second asks for no more than a scheduled epoch does.
    await ask(world, ['c'], STAKE, { fromEpoch: 1 });
    await renew(world);
    await ask(world, ['d'], { mechanism: 'pbft', governance: {} }, { fromEpoch: 4 });
    expect(world.node('d').epoch.number).toBe(5);
    expect(stakeHistoryOf(world.node('d')).filter(({ epoch }) => epoch > 1)).toHaveLength(1);
  });
});

it("fails a request that has lost to another operator's, also if a scheduled epoch follows that", async () => {
  await inWorld(GOVERNED, async (world) => {
    const rival = { mechanism: 'pbft', governance: { stakes: { b: 2000 } } };
    interrupt(world, () => ask(world, ['c', 'd'], rival).then(() => renew(world)));
    await expect(ask(world, ['a'], STAKE)).rejects.toMatchObject({ code: 'HS-2054' });
    await expect(ask(world, ['a'], STAKE, { fromEpoch: 1 })).rejects.toMatchObject({ code: 'HS-2315' });
    await expect(ask(world, ['a'], STAKE, { fromEpoch: 9 })).rejects.toMatchObject({ code: 'HS-2315' });
    expect(world.node('a').epoch.number).toBe(3);
  });
});

it('does not undo a conviction with a request that was made before it', async () => {
  const nodes = [...FOUR, 'e'];
  await inWorld({ ...GOVERNED, nodes, faulty: { a: ATTACKERS['double-voting'].wrap } }, async (world) => {
    const b = world.node('b');
    const { members } = b.epoch;
    const honest = nodes.slice(1);
    const write = (id: NodeId) => world.node(id).propose({ key: id, value: 'v' }, { timeoutMs: TIMEOUT });
    while (b.record.contradictions.found === 0) await Promise.all(honest.map(write));
    await reach(world, 2, honest);
    const late = { fromEpoch: 1, allowWeaker: true };
    await expect(ask(world, ['b'], STAKE, late)).rejects.toThrow(/stake of node "a", convicted/);
    await ask(world, ['b', 'c'], { mechanism: 'pbft', members, store: { historyRevisions: 5000 } }, late);
    expect(b.epoch.members.map(({ id }) => id)).toEqual(honest);
    expect(withConfiguredWeights(b.member.genesis).map(({ weight }) => weight)).toEqual([1, 1, 1, 1]);
  });
});

it('does not take a migration that closely follows a scheduled epoch for a renewal', async () => {
  await inWorld(GOVERNED, async (world) => {
    const a = world.node('a');
    await renew(world);
    const seen = [a.migration.isRenewing];
    world.onEvent = ({ type, node }) => {
      if (type === 'sealed' && node === 'a') seen.push(a.migration.isRenewing);
    };
    await ask(world, ['a', 'b'], STAKE);
    expect(seen).toEqual([true, false]);
  });
});

it('continues a backup across a scheduled epoch, and tells that epoch from a migration', async () => {
  await inWorld(GOVERNED, async (world) => {
    const a = world.node('a');
    await a.propose({ key: 'color', value: 'blue' });
    const { text } = await startBackup(a, '2030-01-01T00:00:00Z');
    const seen: boolean[] = [];
    world.onEvent = ({ type, node }) => {
      if (type === 'sealed' && node === 'a') seen.push(a.migration.isRenewing);
    };
    await ask(world, ['a', 'b'], STAKE);
    await reach(world, 2);
    await renew(world);
    expect(seen).toEqual([false, true]);
    let saved = '';
    for await (const part of text) saved += part;
    expect(saved).toContain('color');
  });
});
