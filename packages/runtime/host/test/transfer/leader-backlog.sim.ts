// @module-tag slow
import { expect, it } from 'vitest';
import { inCluster, ready } from '../identity/cluster.ts';
import type { World } from '../../../../../test/world/world.ts';

const VALUE = 'x'.repeat(2000);
const WRITE_EVERY_MS = 20;
const ENTRIES_PER_CHECKPOINT = 16;
const STATE_KEYS = 2000;
/** The state takes many seconds to cross the link, which carries little more than the load writes. */
const BYTES_PER_MS = 120;
/** What the leader's log holds without a backlog: the entries since the last checkpoint that a peer has confirmed. */
const USUAL_ENTRIES = 2 * ENTRIES_PER_CHECKPOINT;

async function logLength(world: World, id: string): Promise<number> {
  const { detail } = await world.node(id).status();
  return Number(detail['lastIndex'] ?? detail['length']) - Number(detail['baseIndex'] ?? detail['base']);
}

const revisionOf = (world: World, id: string): number => world.node(id).store.status?.revision ?? 0;

it.each([
  { mechanism: 'raft', leader: 'a', slow: 'c' },
  { mechanism: 'paxos', leader: 'c', slow: 'a' },
])('$mechanism: a member fetches a large checkpoint and catches up, and the leader keeps no log for that', (roles) => {
  const { mechanism, leader, slow } = roles;
  const geometry = { bytes: ENTRIES_PER_CHECKPOINT * VALUE.length, records: 512 };
  return inCluster(mechanism, 'abc', { shortLogs: true, realDurations: true, geometry }, async (world) => {
    await ready(world, 'abc');
    const write = (key: string) => world.node(leader).propose({ key, value: VALUE });
    world.kill(slow);
    for (let i = 0; i < STATE_KEYS; i += 50)
      await Promise.all(Array.from({ length: 50 }, (_, j) => write(`k${i + j}`)));
    await world.simulation.pass(3000);
    const initial = revisionOf(world, slow);
    world.throttle(slow, BYTES_PER_MS);
    await world.restart(slow);

    /** The length of the leader's log after each write, before and after the member has its first checkpoint. */
    const [first, later]: [number[], number[]] = [[], []];
    for (let writes = 0, followed = 0; followed < 100; writes++) {
      expect(writes, 'the member does not catch up').toBeLessThan(10_000);
      await write(`later${writes}`);
      await world.simulation.pass(WRITE_EVERY_MS);
      (revisionOf(world, slow) <= initial ? first : later).push(await logLength(world, leader));
      followed = revisionOf(world, leader) - revisionOf(world, slow) <= 2 ? followed + 1 : 0;
    }

    expect(world.node(leader).leader).toBe(leader);
    expect(first.length).toBeGreaterThan(10 * USUAL_ENTRIES);
    expect(Math.max(...first)).toBeLessThan(USUAL_ENTRIES);
    expect(later.at(-1)).toBeLessThan(USUAL_ENTRIES);
  });
});
