import { fromUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import type { MigrationTarget } from '../../../src/migration/plan.ts';
import { copyFiles } from '../../../../../../test/world/host.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const NEW_KEY = 'e'.repeat(64);
const CONSENT = { allowWeaker: true };
// The simulated signatures do not depend on the key, so a blank node would be readmitted if it asked.
const OPTIONS = {
  nodes: FOUR,
  reporting: true,
  identity: { rejoins: false },
  member: (id: NodeId) => ({ publicKey: id.repeat(64) }),
} as const;

const awaitReady = (world: World, ids: readonly NodeId[]): Promise<void> =>
  world.waitFor(() => ids.every((id) => world.node(id).isReady), 10_000, 'the members are not ready');

function replacing(world: World, ...replaces: readonly NodeId[]): MigrationTarget {
  const { mechanism, members } = world.node('a').epoch;
  const next = members.map((member) => (replaces.includes(member.id) ? { ...member, publicKey: NEW_KEY } : member));
  return { mechanism, members: next, replaces };
}

/** Starts a new host with a member's name, in place of the old one. */
async function rebuild(world: World, id: NodeId): Promise<void> {
  world.wipe(id, 'host');
  world.host(id).file = { ...world.host(id).file, joins: true };
  await world.restart(id);
}

it.each([
  ['raft', {}],
  ['pbft', {}],
  ['hotstuff', {}],
  ['quorum', {}],
  ['quorum', { faultyStores: 1 }],
  ['crdt', {}],
  ['vector-clock', {}],
])('%s: one epoch replaces a member under its own name, and the new node votes (%o)', async (mechanism, config) => {
  await inWorld({ ...OPTIONS, mechanisms: [mechanism], config }, async (world) => {
    await awaitReady(world, FOUR);
    await world.node('d').propose({ key: 'color', value: 'blue' });
    await world.simulation.pass(2_000);
    await rebuild(world, 'd');

    const target = replacing(world, 'd');
    await world.migrate(target, CONSENT);
    expect(world.node('d').unreadiness).toBeNull();
    expect(world.node('d').epoch).toMatchObject({ number: 2, members: target.members });

    await awaitReady(world, FOUR);
    world.kill('a');
    expect((await world.node('d').read('color')).values.map(fromUtf8)).toEqual(['blue']);
    await world.node('d').propose({ key: 'shape', value: 'round' });
  });
});

it('a member is replaced only by a running node without data, and only by a quorum of the others', () =>
  inWorld({ ...OPTIONS, mechanisms: ['raft'] }, async (world) => {
    const { migration } = world.node('a');
    await awaitReady(world, FOUR);
    await expect(migration.start(replacing(world, 'd'))).rejects.toThrow('Node "d" still has its data');
    await expect(migration.start(replacing(world, 'a'))).rejects.toThrow('cannot replace itself');
    await expect(migration.start(replacing(world, 'e'))).rejects.toThrow('not a member');

    world.kill('d');
    await expect(migration.start(replacing(world, 'd'))).rejects.toThrow('These new members do not answer: d');
    for (const id of 'cd') await rebuild(world, id);
    await expect(migration.start(replacing(world, 'c', 'd'))).rejects.toThrow(/^The remaining members do not form/);
    expect(world.node('a').epoch.number).toBe(1);
  }));

it.for(['raft', 'crdt'])('%s: a repeated replacement does not advise emptying the new node', async (mechanism) => {
  await inWorld({ ...OPTIONS, mechanisms: [mechanism] }, async (world) => {
    await awaitReady(world, FOUR);
    await rebuild(world, 'd');
    await world.migrate(replacing(world, 'd'), CONSENT);
    await expect(world.migrate(replacing(world, 'd'), CONSENT)).rejects.toThrow('"d" already has this key and address');
  });
});

it('crdt: a replacement needs consent to the loss of the writes that only the old node had', () =>
  inWorld({ ...OPTIONS, mechanisms: ['crdt'] }, async (world) => {
    await awaitReady(world, FOUR);
    await rebuild(world, 'd');
    await expect(world.migrate(replacing(world, 'd'), {})).rejects.toMatchObject({ code: 'HS-2055' });
  }));

it('in an epoch without identities, a member cannot be replaced under its own name', () =>
  inWorld({ ...OPTIONS, mechanisms: ['raft'], featureVersion: 3 }, async (world) => {
    await expect(world.migrate(replacing(world, 'd'), {})).rejects.toThrow('feature version is too low');
  }));

it.for(['raft', 'crdt'])('%s: the old host of a replaced member says so, also after a restart', async (mechanism) => {
  await inWorld({ ...OPTIONS, mechanisms: [mechanism] }, async (world) => {
    await awaitReady(world, FOUR);
    await world.node('d').propose({ key: 'color', value: 'blue' });
    await world.simulation.pass(2_000);
    const old = await copyFiles(world.host('d'));
    await rebuild(world, 'd');
    await world.migrate(replacing(world, 'd'), CONSENT);
    await awaitReady(world, FOUR);
    world.kill('d');
    // The oracle has seen this name lose its log of epoch 1, which the old host still has.
    world.isJudged = (host) => host !== 'd';
    Object.assign(world.host('d'), old);
    for (let starts = 0; starts < 2; starts++) {
      await world.restart('d');
      await world.simulation.pass(5_000);
      const { identity, unreadiness } = world.node('d');
      for (const text of [identity.waiting, unreadiness?.message])
        expect(text).toMatch(/"d" was replaced: in epoch 2, .* wipe --force --forget-cluster/);
    }
  });
});
