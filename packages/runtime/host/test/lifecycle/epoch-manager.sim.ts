import { describe, expect, it } from 'vitest';
import { CommandLog } from '../../../../../test/world/command-log.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';
import { encodeEpoch } from '../../src/epoch/epoch.ts';
import type { Node } from '../../src/node/node.ts';
import { describeEvent, type EventDescription } from '../../src/telemetry/event-texts.ts';

async function withThree(
  options: Omit<WorldOptions, 'nodes'>,
  scenario: (nodes: readonly [Node, Node, Node], world: World) => Promise<void>,
): Promise<void> {
  await inWorld({ ...options, nodes: ['n1', 'n2', 'n3'] }, async (world) => {
    const nodes = [world.node('n1'), world.node('n2'), world.node('n3')] as const;
    await world.waitFor(() => nodes.every((node) => node.isReady), 20_000, 'the nodes are not ready');
    await scenario(nodes, world);
  });
}

/** Leaves the disks no space for a second epoch while `isFull` returns true. */
function refuseSecondEpoch(world: World, isFull: () => boolean): void {
  world.onBoundary = (id, what) => {
    world.host(id).directory.isFull = isFull() && what === 'before it keeps epoch 2';
  };
}

it('at feature version 5, a leader transfers leadership before it takes a large snapshot', async () => {
  const snapshot = (): Uint8Array => new Uint8Array(9_000_000);
  const machine = () => Object.assign(new CommandLog(), { snapshot, restore: () => {} });
  await withThree({ mechanisms: ['raft'], machine, featureVersion: 5 }, async (nodes) => {
    const value = new Uint8Array(900_000);
    await nodes[0].propose(value, { timeoutMs: 20_000 });
    const leader = nodes.find(({ id }) => id === nodes[0].leader)!;
    const leads = (): boolean => leader.leader === leader.id;
    for (let i = 0; i < 60 && leads(); i++) await leader.propose(value, { timeoutMs: 20_000 });
    expect(leads()).toBe(false);
  });
});

it('at feature version 5, the snapshot threshold after a migration accounts for the size of the transferred state', async () => {
  let snapshots = 0;
  const snapshot = (): Uint8Array => (snapshots++, new Uint8Array(2_000_000));
  const machine = () => Object.assign(new CommandLog(), { snapshot, restore: () => {} });
  await withThree({ mechanisms: ['raft'], machine, featureVersion: 5 }, async (nodes) => {
    await nodes[0].migration.start({ mechanism: 'raft' });
    for (const node of nodes) expect(await node.until(() => node.epoch.number === 2, 20_000)).toBe(true);
    const write = async (times: number): Promise<number> => {
      snapshots = 0;
      for (let i = 0; i < times; i++) await nodes[0].propose(new Uint8Array(900_000), { timeoutMs: 20_000 });
      return snapshots;
    };
    expect(await write(3)).toBe(0);
    expect(await write(3)).toBeGreaterThan(0);
  });
});

describe('an epoch transition', () => {
  it('is retried after a full disk', () =>
    withThree({ mechanisms: ['raft', 'paxos'] }, async (nodes, world) => {
      let isFull = true;
      refuseSecondEpoch(world, () => isFull);
      const [first] = nodes;
      await first.propose({ key: 'color', value: 'blue' });
      // Preload first, so that the one-second timeout does not expire before the epoch ends.
      await first.migration.plan({ mechanism: 'paxos' });
      await expect(first.migration.start({ mechanism: 'paxos' }, { timeoutMs: 1000 })).rejects.toMatchObject({
        code: 'HS-2017',
      });
      isFull = false;
      for (const node of nodes) expect(await node.until(() => node.epoch.number === 2, 20_000)).toBe(true);
      expect((await first.read('color')).values).toHaveLength(1);
    }));

  it('fails the migration as soon as its coordinator is stopped', () =>
    withThree({ mechanisms: ['raft', 'paxos'] }, async (nodes, world) => {
      refuseSecondEpoch(world, () => true);
      const [first] = nodes;
      const asked = first.migration.start({ mechanism: 'paxos' }).catch((error: unknown) => error);
      expect(await first.until(() => first.migration.phase === 'sealing', 20_000)).toBe(true);
      await first.stop();
      const late = new Promise((resolve) => setTimeout(resolve, 5000, 'still waiting').unref());
      expect(await Promise.race([asked, late])).toMatchObject({ code: 'HS-2021' });
      expect(first.peers).toEqual([]);
    }));

  it("is refused if the next mechanism rejects the entries of an application's state machine", () => {
    const entries = () => ['a', 'b'].map((key) => ({ key, values: [new Uint8Array(600_000)] }));
    const machine = () => Object.assign(new CommandLog(), { entries });
    return withThree({ mechanisms: ['raft', 'crdt'], machine }, async ([first]) => {
      const { problem } = await first.migration.plan({ mechanism: 'crdt', config: { maxStateBytes: 2 ** 20 } });
      expect(problem).toContain('Node "n1" reports HS-2053: Mechanism "crdt" cannot import');
    });
  });

  it('is refused if the next mechanism cannot import the state', () =>
    withThree({ mechanisms: ['raft', 'crdt'] }, async (nodes) => {
      const [first] = nodes;
      for (const key of ['a', 'b']) await first.propose({ key, value: new Uint8Array(600_000) });
      const small = { mechanism: 'crdt', config: { maxStateBytes: 2 ** 20 } };
      const refused = expect.stringContaining('Node "n1" reports HS-2053: The state');
      expect((await first.migration.plan(small)).problem).toEqual(refused);
      await first.migration.start({ mechanism: 'crdt' }, { allowWeaker: true });
      await expect(first.migration.start(small)).rejects.toMatchObject({ code: 'HS-2053', message: refused });
      await first.propose({ key: 'c', value: 'goes on' });
      expect(first.epoch.number).toBe(2);
      const ends = first.record.noted.filter(({ event }) => event.type === 'sealed');
      expect(ends).toHaveLength(1);
      expect(JSON.stringify(ends).length).toBeLessThan(5000);
    }));

  it('keeps the old mechanism if the state has outgrown the next one since the preflight', () =>
    withThree({ mechanisms: ['raft', 'crdt'] }, async (nodes) => {
      const [first] = nodes;
      const { to, problem } = await first.migration.plan({ mechanism: 'crdt', config: { maxStateBytes: 2 ** 20 } });
      expect(problem).toBeNull();
      for (const key of ['a', 'b']) await first.propose({ key, value: new Uint8Array(600_000) });
      await first.member.driver.seal({ nextEpoch: 2, metadata: encodeEpoch(to) });
      for (const node of nodes) {
        expect((await node.read('b')).values).toHaveLength(1);
        expect(node.epoch).toMatchObject({ number: 2, mechanism: 'raft' });
      }
    }));

  it('fails one of two concurrent membership changes', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes) => {
      const [first, second] = nodes;
      const { members } = first.epoch;
      const ends = await Promise.allSettled([
        first.migration.start({ mechanism: 'raft', members }),
        second.migration.start({ mechanism: 'raft', members: members.slice(0, 2) }),
      ]);
      expect(ends.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: { code: 'HS-2054' } }]);
    }));

  it('transfers a state that was still being imported', () =>
    withThree({ mechanisms: ['quorum', 'raft', 'paxos'] }, async (nodes) => {
      const [first, , third] = nodes;
      const value = new Uint8Array(500_000);
      for (let i = 0; i < 8; i++) await first.propose({ key: `key-${i}`, value });
      await first.migration.start({ mechanism: 'raft' }, { allowWeaker: true });
      await first.migration.start({ mechanism: 'paxos' });
      expect(await third.until(() => third.epoch.number === 3, 20_000)).toBe(true);
      for (const key of ['key-0', 'key-7']) expect((await third.read(key)).values).toHaveLength(1);
      // Writes made under the quorum mechanism cannot be deduplicated two epochs later either.
      await expect(first.propose('again', { repeats: 600_000 })).rejects.toMatchObject({ code: 'HS-2058' });
    }));

  it('is refused if it replaces all members at once', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes) => {
      const [first] = nodes;
      const { members } = first.epoch;
      await first.migration.start({ mechanism: 'raft', members: members.slice(0, 2) });
      const plan = await first.migration.plan({ mechanism: 'raft', members: members.slice(2) });
      expect(plan.problem).toMatch(/Too few current members remain/);
    }));

  it('lets a removed member serve again after it is added back', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes) => {
      const [first, , third] = nodes;
      const { members } = first.epoch;
      await first.migration.start({ mechanism: 'raft', members: members.slice(0, 2) });
      expect(await third.until(() => third.ended !== null, 20_000)).toBe(true);
      await first.migration.start({ mechanism: 'raft', members });
      expect(await third.until(() => third.epoch.number === 3, 20_000)).toBe(true);
      await third.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
    }));

  it('succeeds for a coordinator that removes itself', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes) => {
      const [first, second] = nodes;
      const members = first.epoch.members.slice(1);
      await first.migration.start({ mechanism: 'raft', members }, { timeoutMs: 10_000 });
      expect(first.ended).toMatchObject({ code: 'HS-2052' });
      await second.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
      expect(second.epoch.members).toEqual(members);
    }));

  it('is logged as information by a member that it removes', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes, world) => {
      const failures: EventDescription[] = [];
      world.onEvent = (event) => {
        if (event.type === 'node-failed') failures.push(describeEvent(event));
      };
      const [first] = nodes;
      await first.migration.start({ mechanism: 'raft', members: first.epoch.members.slice(1) }, { timeoutMs: 10_000 });
      const text = expect.stringContaining('it was removed in epoch 2') as string;
      expect(failures).toEqual([{ id: 'node.failed', level: 'info', text, facts: { code: 'HS-2052' } }]);
    }));

  it('disconnects from members that were only part of a plan', () =>
    withThree({ mechanisms: ['raft'] }, async (nodes) => {
      const [first] = nodes;
      const newcomer = { id: 'n9', address: '10.0.0.9:7000', weight: 1, publicKey: '' };
      const plan = await first.migration.plan({ mechanism: 'raft', members: [...first.epoch.members, newcomer] });
      expect(plan.members).toMatchObject({ n9: 'is unreachable' });
      expect(first.peers.map(({ id }) => id).toSorted()).toEqual(['n2', 'n3']);
    }));
});
