import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { inWorld, type World } from '../../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const WRONG_KEY = 'f'.repeat(64);
const CONSENT = { allowWeaker: true };
const OPTIONS = {
  nodes: FOUR,
  reporting: true,
  identity: { rejoins: false },
  wrongKey: WRONG_KEY,
  member: (id: NodeId) => ({ publicKey: id.repeat(64) }),
} as const;
const WRONG_D = { member: (id: NodeId) => ({ publicKey: id === 'd' ? WRONG_KEY : id.repeat(64) }) };

const awaitReady = (world: World): Promise<void> =>
  world.waitFor(() => FOUR.every((id) => world.node(id).isReady), 10_000, 'the members are not ready');

const mismatchOf = (id: NodeId): string => `public key of node "${id}" does not match its signing key`;

async function rebuild(world: World, id: NodeId): Promise<void> {
  // A founder that has not voted yet leaves its place free, and a blank node would take it without a replacement.
  await world.simulation.pass(100);
  world.wipe(id, 'host');
  world.host(id).file = { ...world.host(id).file, joins: true };
  await world.restart(id);
}

function replaceD(world: World, publicKey: string): Promise<unknown> {
  const { mechanism, members } = world.node('a').epoch;
  const next = members.map((member) => (member.id === 'd' ? { ...member, publicKey } : member));
  return world.migrate({ mechanism, members: next, replaces: ['d'] }, CONSENT);
}

it.for(['raft', 'crdt', 'quorum'])(
  '%s: a node is added with its own key or none, but not with another',
  async (mechanism) => {
    await inWorld({ ...OPTIONS, mechanisms: [mechanism], joiners: ['e'] }, async (world) => {
      await awaitReady(world);
      await world.join('e');
      const { epoch, migration } = world.node('a');
      const adding = (publicKey: string) => ({
        mechanism,
        members: [...epoch.members, { ...world.member('e'), publicKey }],
      });
      await expect(migration.start(adding(WRONG_KEY))).rejects.toThrow(mismatchOf('e'));
      expect((await migration.plan(adding(''))).problem).toBeNull();
      expect((await migration.start(adding('e'.repeat(64)))).to.number).toBe(2);
    });
  },
);

it.for(['raft', 'crdt', 'pbft'])('%s: a member is replaced only with the key of the new node', async (mechanism) => {
  await inWorld({ ...OPTIONS, mechanisms: [mechanism] }, async (world) => {
    await awaitReady(world);
    await rebuild(world, 'd');
    await expect(replaceD(world, WRONG_KEY)).rejects.toThrow(mismatchOf('d'));
    // Under pbft, a second member has been asked too.
    await world.simulation.pass(1_000);
    await replaceD(world, 'e'.repeat(64));
  });
});

it('a wrong key on record does not prevent raising the feature version, or removing its member', () =>
  inWorld({ ...OPTIONS, ...WRONG_D, mechanisms: ['raft'], featureVersion: 3 }, async (world) => {
    await world.node('a').readBarrier();
    await world.migrate({ mechanism: 'raft', featureVersion: 5 }, {});
    await awaitReady(world);
    await world.node('a').migration.start({ mechanism: 'raft', members: world.node('a').epoch.members.slice(0, 3) });
    expect(world.node('a').epoch).toMatchObject({ number: 3, featureVersion: 5 });
  }));

it('a member with a wrong key and no data blocks no change, and is replaced only with the right key', () =>
  inWorld({ ...OPTIONS, ...WRONG_D, mechanisms: ['raft', 'paxos'] }, async (world) => {
    await awaitReady(world);
    await rebuild(world, 'd');
    await world.node('a').migration.start({ mechanism: 'paxos' });
    await expect(replaceD(world, WRONG_KEY)).rejects.toThrow(mismatchOf('d'));
    await replaceD(world, 'd'.repeat(64));
  }));
