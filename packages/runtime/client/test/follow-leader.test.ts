import { setImmediate as turn } from 'node:timers/promises';
import { HyperSyncError } from '@hypersync/base';
import type { StoreConnection } from '@hypersync/network';
import { expect, it } from 'vitest';
import { FollowLeader } from '../src/follow-leader.ts';

/** Three nodes whose addresses are their names. */
function stage(leader: string) {
  const world = { leader, down: '', alone: '', left: [] as string[], now: 0, dialled: 0, open: new Set<string>() };
  const connect = ([node = '']: readonly string[]): StoreConnection => {
    world.dialled++;
    world.open.add(node);
    const answer = async () => {
      if (node === world.down) throw new Error('down');
      if (node === world.alone) throw new HyperSyncError('HS-2059', 'alone');
      return { node, forwardsTo: node === world.leader ? null : world.leader };
    };
    const connection = {
      get address() {
        return node === world.down ? null : node;
      },
      propose: answer,
      status: answer,
      watch: () => {},
      leave: () => world.left.push(node),
      close: () => world.open.delete(node),
    };
    return connection as unknown as StoreConnection;
  };
  const client = new FollowLeader(['a', 'b', 'c'], connect, undefined, () => world.now);
  const write = () => client.propose({ value: new Uint8Array() });
  /** Returns the node that answers after this many calls. */
  const after = async (calls: number): Promise<string> => {
    await Promise.all(Array.from({ length: calls }, write));
    await turn();
    return (await write()).node;
  };
  return { world, client, after };
}

it('a busy client switches to the leader, and then to its successor', async () => {
  const { world, client, after } = stage('c');
  expect(await after(10)).toBe('a');
  expect(await after(100)).toBe('c');
  expect([...world.open]).toEqual(['a', 'c']);
  Object.assign(world, { leader: 'b', now: 5000 });
  expect(await after(100)).toBe('b');
  client.close();
  expect([...world.open]).toEqual([]);
});

it('returns to the initial node when the leader is lost', async () => {
  const { world, after } = stage('c');
  expect(await after(100)).toBe('c');
  world.down = 'c';
  expect(await after(0)).toBe('a');
});

it('leaves a partitioned leader and no other node', async () => {
  const { world, client, after } = stage('c');
  await after(100);
  world.alone = 'c';
  await expect(after(2)).rejects.toMatchObject({ code: 'HS-2059' });
  client.leave();
  expect(await after(0)).toBe('a');
  expect(new Set(world.left)).toEqual(new Set('c'));
});

it('stays with a watched node, even if the watch starts during the leader lookup', async () => {
  const { client, after } = stage('c');
  const busy = after(100);
  client.watch();
  expect(await busy).toBe('a');
});

it('keeps its node if the leader is unreachable, and waits before the next lookup', async () => {
  const { world, after } = stage('c');
  world.down = 'c';
  expect([await after(100), await after(1000)]).toEqual(['a', 'a']);
  expect(world.dialled).toBe(3);
});

it('leaves nothing open when closed during a leader lookup', async () => {
  const { world, client, after } = stage('c');
  const busy = after(100);
  client.close();
  await busy;
  expect([...world.open]).toEqual([]);
});
