// @module-tag slow
import { expect, it } from 'vitest';
import type { IdentityReport } from '../../src/epoch/identity.ts';
import { decodePeerMessage, encodePeerMessage } from '../../src/epoch/peer-messages.ts';
import { MECHANISMS, ORDERED } from '../../../../../test/world/mechanisms.ts';
import type { World } from '../../../../../test/world/world.ts';
import { clusterIds, inCluster, put, ready, setMembers, startBlank, valuesAt } from './cluster.ts';

function forgeReports(world: World, sender: string, change: () => Partial<IdentityReport>) {
  world.forge = ({ from, bytes }) => {
    const message = decodePeerMessage(bytes);
    return from === sender && message?.t === 'identity' ? encodePeerMessage({ ...message, ...change() }) : bytes;
  };
}

it.for(MECHANISMS)(
  '%s: a member that lost its disk, and one that lost its host, come back by themselves',
  (mechanism) =>
    inCluster(mechanism, 'abcd', {}, async (world) => {
      await ready(world, 'abcd');
      const hasValues = world.node('a').descriptor.guarantee !== 'approximate';
      if (hasValues) await put(world, 'a', 'blue');
      await world.simulation.pass(1000);
      const before = clusterIds(world, 'a');
      await startBlank(world, 'a');
      await ready(world, 'abcd');
      await startBlank(world, 'b', 'host');
      await ready(world, 'abcd');
      expect([world.node('b').epoch.number, clusterIds(world, 'abcd')]).toEqual([3, before]);
      for (const id of hasValues ? 'ab' : '') expect(await valuesAt(world, id)).toEqual(['blue']);
    }),
);

it('a member that rejoins does not report those that rejoined before it', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    await startBlank(world, 'b');
    await ready(world, 'abc');
    const rejoined = new Set<string>();
    world.onEvent = (event) => {
      if (event.type === 'identity' && event.identity.kind === 'rejoined')
        rejoined.add(`${event.node} saw ${event.identity.member}`);
    };
    await startBlank(world, 'a', 'host');
    await ready(world, 'abc');
    expect([...rejoined].sort()).toEqual(['a saw a', 'b saw a', 'c saw a']);
  }));

it('crdt: the steps of a blank member work when another member is permanently lost', () =>
  inCluster('crdt', 'abc', {}, async (world) => {
    await put(world, 'a', 'blue');
    await world.simulation.pass(1000);
    world.kill('b');
    await startBlank(world, 'c');
    await world.simulation.pass(10_000);
    const steps = /members remove (.+) --allow-weaker .* members add c=\S+ --public-key c\./;
    const removed = steps.exec(world.node('c').identity.waiting!)![1]!.split(' ');
    const members = world.node('a').epoch.members.filter(({ id }) => !removed.includes(id));
    await world.node('a').migration.start({ mechanism: 'crdt', members }, { allowWeaker: true });
    await setMembers(world, 'a', 'ac');
    await ready(world, 'ac', 30_000);
    expect(await valuesAt(world, 'c')).toEqual(['blue']);
  }));

it.for(['raft', 'crdt'])('%s: two blank members of five come back together', (mechanism) =>
  inCluster(mechanism, 'abcde', {}, async (world) => {
    await put(world, 'a', 'blue');
    await world.simulation.pass(1000);
    await startBlank(world, 'ae');
    await ready(world, 'abcde');
    expect(await valuesAt(world, 'e')).toEqual(['blue']);
  }),
);

it.for(ORDERED)('%s: a member that restarts alone in the next epoch helps the others to end theirs', (mechanism) =>
  inCluster(mechanism, 'abcd', {}, async (world) => {
    await put(world, 'a', 'blue');
    world.onEvent = ({ type, node }) => {
      if (type !== 'sealed') return;
      world.onEvent = () => {};
      for (const id of 'abc'.replace(node, '')) world.kill(id);
    };
    await startBlank(world, 'd');
    const isAhead = (id: string) => world.node(id).epoch.number === 2;
    await world.waitFor(() => ['a', 'b', 'c'].some(isAhead), 20_000, 'no epoch has ended');
    for (const id of 'abc') world.kill(id);
    for (const id of 'abc') await world.restart(id);
    await ready(world, 'abcd', 30_000);
    expect(await valuesAt(world, 'd')).toEqual(['blue']);
  }),
);

it('a blank member does not complete a quorum with one that lacks the last write', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    world.kill('c');
    await put(world, 'a', 'blue');
    world.kill('a');
    await startBlank(world, 'b');
    await world.restart('c');
    await world.simulation.pass(20_000);
    expect(world.node('c').health.mayStillFail).toBe(-1);
    await world.restart('a');
    await ready(world, 'abc');
    expect(await valuesAt(world, 'b')).toEqual(['blue']);
  }));

it('a member that starts from an old copy of its log rejoins', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    world.oracle.allowDamage();
    await ready(world, 'abc');
    const putBack = await world.copyLog('c');
    await put(world, 'c', 'blue');
    await world.simulation.pass(1000);
    putBack();
    await world.restart('c');
    await world.simulation.pass(10_000);
    expect([world.node('c').epoch.number, await valuesAt(world, 'c')]).toEqual([2, ['blue']]);
  }));

it.for([0, 50, 100, 150, 200])('an old copy is detected if its member was stopped right after a write (+%i ms)', (ms) =>
  inCluster('raft', 'abc', {}, async (world) => {
    world.oracle.allowDamage();
    await ready(world, 'abc');
    const id = ['a', 'b'].find((one) => world.node(one).member.driver.lastStatus?.leader !== one)!;
    await world.simulation.pass(1000 + ms);
    await put(world, id, 'red');
    await world.simulation.pass(200);
    const putBack = await world.copyLog(id);
    await put(world, id, 'blue');
    await world.simulation.pass(5);
    await world.node(id).stop({ drainMs: 1 });
    putBack();
    await world.restart(id);
    await world.simulation.pass(10_000);
    expect([world.node(id).epoch.number, await valuesAt(world, id)]).toEqual([2, ['blue']]);
  }),
);

it.for([false, true])(
  'crdt: a blank host that ran without its peers rejoins unless it has written (%s)',
  (hasWritten) =>
    inCluster('crdt', 'abc', {}, async (world) => {
      world.oracle.allowDamage();
      await put(world, 'c', 'blue');
      await world.simulation.pass(1000);
      world.separate(['c']);
      world.wipe('c', 'host');
      world.oracle.forgetCluster();
      await world.restart('c');
      if (hasWritten) await put(world, 'c', 'red');
      world.heal();
      await world.simulation.pass(10_000);
      expect(world.node('c').ended?.code).toBe(hasWritten ? 'HS-2024' : undefined);
      expect(await valuesAt(world, hasWritten ? 'a' : 'c')).toEqual(['blue']);
    }),
);

it('a member rejoins three times in a row, and then once a minute', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    for (let i = 0; i < 4; i++) {
      await ready(world, 'abc');
      await startBlank(world, 'c');
    }
    await world.simulation.pass(20_000);
    expect(world.node('c').identity.waiting).toContain('once a minute');
    await ready(world, 'abc', 60_000);
  }));

let turn = 0;
it.for([
  ['rejoining is turned off', { identity: { rejoins: false } }, () => ({}), '--rejoin true'],
  ['it has another signing key', {}, () => ({ signature: '00' }), 'another signing key'],
  ['two processes have its name', {}, () => ({ process: String(turn++ % 3).repeat(32) }), 'Another process'],
] as const)('a blank member is not readmitted if %s', ([, options, change, advice]) =>
  inCluster('raft', 'abc', options, async (world) => {
    await ready(world, 'abc');
    forgeReports(world, 'c', change);
    await startBlank(world, 'c');
    await world.simulation.pass(20_000);
    expect(world.node('c').identity.waiting).toContain(advice);
    expect([world.node('a').epoch.number, world.node('a').health.mayStillFail]).toEqual([1, 0]);
  }),
);

it('one Byzantine member can neither replace the storage ID of another nor stop it', () =>
  inCluster('pbft', 'abcd', {}, async (world) => {
    await ready(world, 'abcd');
    const storageId = 'f'.repeat(32);
    forgeReports(world, 'd', () => ({ epoch: 9, expected: storageId, supported: [{ id: 'a', storageId }] }));
    await world.simulation.pass(10_000);
    await put(world, 'a', 'blue');
    expect(world.node('a').epoch.number).toBe(1);
  }));

it.for(['raft', 'crdt'])('%s: a removed member serves nothing after a restart, until it is added again', (mechanism) =>
  inCluster(mechanism, 'abc', {}, async (world) => {
    await put(world, 'c', 'blue');
    await setMembers(world, 'c', 'ab');
    world.separate(['c']);
    await world.restart('c');
    await expect(world.node('c').read('color', { level: 'eventual' })).rejects.toMatchObject({ code: 'HS-2052' });
    await expect(world.node('c').entries()).rejects.toMatchObject({ code: 'HS-2052' });
    await world.simulation.pass(3000);
    world.heal();
    const logged: string[] = [];
    world.onEvent = (event) => {
      if (event.type === 'identity') logged.push(event.identity.kind);
    };
    await setMembers(world, 'a', 'abc');
    await ready(world, 'abc');
    expect(logged).not.toContain('rejoined');
    await world.restart('c');
    await ready(world, 'abc');
  }),
);

it('a member that learns of its removal while its disk is full stops at once, and stores that later', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    world.separate(['c']);
    await setMembers(world, 'a', 'ab');
    const { directory } = world.host('c');
    const freeDisk = world.fillDisk('c');
    world.heal();
    await world.simulation.pass(20_000);
    await expect(world.node('c').entries()).rejects.toMatchObject({ code: 'HS-2052' });
    expect(directory.exclusion).toBeNull();
    freeDisk();
    await world.simulation.pass(1000);
    expect(directory.exclusion).toMatchObject({ epoch: 1 });
  }));

it('a majority that a forced recovery has left out takes no write once the survivor refuses it', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    for (const id of 'abc') world.kill(id);
    await world.recover('a', ['a']);
    await Promise.all(['a', 'b', 'c'].map((id) => world.restart(id)));
    await world.simulation.pass(2000);
    const write = world.node('b').propose({ key: 'color', value: 'red' }, { timeoutMs: 30_000 });
    await expect(write).rejects.toMatchObject({ code: 'HS-2052' });
    await setMembers(world, 'a', 'ab');
    await ready(world, 'ab');
    expect(['a', 'b'].map((id) => world.host(id).directory.kept.includes(1))).toEqual([false, true]);
  }));

it.for([
  ['raft', 'a'],
  ['raft', 'abc'],
  ['paxos', 'a'],
] as const)('%s: a majority that restarts beside a recovery of %s loses no write at its start', ([mechanism, kept]) =>
  inCluster(mechanism, 'abc', {}, async (world) => {
    await put(world, 'a', 'blue');
    for (const id of 'abc') world.kill(id);
    await world.recover('a', kept.split(''));
    await world.restart('a');
    // The two elect a leader long before the survivor's answer arrives.
    for (const id of 'bc') world.network.impair('a', id, { delayMs: 500 });
    for (const id of 'bc') world.network.impair(id, 'a', { delayMs: 500 });
    await Promise.all(['b', 'c'].map((id) => world.restart(id)));
    const isAcknowledged = await put(world, 'b', 'red').then(
      () => true,
      () => false,
    );
    await world.simulation.pass(5000);
    if (isAcknowledged) expect(await valuesAt(world, 'a')).toEqual(['red']);
  }),
);

it('a left-out majority drops the writes that wait for its election when the survivor refuses it', () =>
  inCluster('raft', 'abc', {}, async (world) => {
    await put(world, 'a', 'blue');
    for (const id of 'abc') world.kill(id);
    await world.recover('a', ['a']);
    await world.restart('b');
    const write = put(world, 'b', 'red').catch((error) => error.code);
    await world.simulation.pass(500);
    await world.restart('a');
    await world.simulation.pass(2000);
    // The third member cannot reach the survivor, so it would complete the old quorum.
    world.network.impair('a', 'c', { delayMs: 60_000 });
    world.network.impair('c', 'a', { delayMs: 60_000 });
    await world.restart('c');
    expect(await write).toBe('HS-2052');
  }));

it('crdt: the printed commands bring back the only member that had entered the latest epoch', () =>
  inCluster('crdt', 'abc', {}, async (world) => {
    const changeTo = (via: string, ids: string) =>
      world
        .node(via)
        .migration.start(
          { mechanism: 'crdt', members: ids.split('').map((id) => world.member(id)) },
          { allowWeaker: true },
        );
    await ready(world, 'abc');
    await put(world, 'a', 'blue');
    world.kill('a');
    await world.simulation.pass(5000);
    await changeTo('b', 'ab');
    world.kill('c');
    await startBlank(world, 'b');
    await world.restart('a');
    await world.simulation.pass(15_000);

    await expect(changeTo('a', 'ac')).rejects.toThrow('hypersync members remove b c --allow-weaker');
    await changeTo('a', 'a');
    await world.simulation.pass(15_000);
    await changeTo('a', 'ab');
    await ready(world, 'ab');
    expect(await valuesAt(world, 'b')).toEqual(['blue']);
  }));

it('crdt: a member that was removed while it was down acknowledges no write at its start', () =>
  inCluster('crdt', 'abc', {}, async (world) => {
    await ready(world, 'abc');
    await put(world, 'c', 'blue');
    await world.simulation.pass(1000);
    world.kill('c');
    await world.simulation.pass(5000);
    const members = ['a', 'b'].map((id) => world.member(id));
    await world.node('a').migration.start({ mechanism: 'crdt', members }, { allowWeaker: true });
    await world.simulation.pass(5000);
    for (const id of 'ab') world.network.impair(id, 'c', { delayMs: 200 });
    for (const id of 'ab') world.network.impair('c', id, { delayMs: 200 });
    await world.restart('c');
    await expect(put(world, 'c', 'red')).rejects.toMatchObject({ code: 'HS-2052' });
  }));

it.for([
  ['crdt', [1]],
  ['raft', []],
] as const)(
  '%s: a member that was removed while it was down keeps the epochs %j when it is added',
  ([mechanism, kept]) =>
    inCluster(mechanism, 'abc', {}, async (world) => {
      await ready(world, 'abc');
      await world.simulation.pass(2000);
      world.kill('c');
      const members = ['a', 'b'].map((id) => world.member(id));
      await world.node('a').migration.start({ mechanism, members }, { allowWeaker: true });
      await world.restart('c');
      await setMembers(world, 'a', 'abc');
      await ready(world, 'abc');
      expect(['a', 'b', 'c'].map((id) => world.host(id).directory.kept)).toEqual([[], [], kept]);
    }),
);
