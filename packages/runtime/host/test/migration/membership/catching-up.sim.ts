// @module-tag slow
import { expect, it } from 'vitest';
import { decodePeerMessage } from '../../../src/epoch/peer-messages.ts';
import { inCluster, put, ready, startBlank, valuesAt } from '../../identity/cluster.ts';
import { ORDERED } from '../../../../../../test/world/mechanisms.ts';
import type { World } from '../../../../../../test/world/world.ts';

const VALUE_BYTES = 8000;
const VALUES = 50;
/** The state takes 40 s to cross the link, which is longer than a migration may otherwise take. */
const BYTES_PER_MS = 10;

function withSlowJoiner(mechanism: string, ids: string, scenario: (world: World) => Promise<void>) {
  return inCluster(mechanism, ids, { joiners: ['z'], geometry: { bytes: 16_384, records: 512 } }, async (world) => {
    await ready(world, ids);
    await Promise.all(Array.from({ length: VALUES }, (_, i) => write(world, `k${i}`)));
    world.throttle('z', BYTES_PER_MS);
    await world.join('z');
    await scenario(world);
  });
}

const write = (world: World, key: string) =>
  world.node('a').propose({ key, value: 'x'.repeat(VALUE_BYTES) }, { timeoutMs: 60_000 });

function add(world: World, options = {}) {
  const { mechanism, members } = world.node('a').epoch;
  return world.migrate(
    { mechanism, members: [...members, { id: 'z', address: '', weight: 1, publicKey: 'z' }] },
    options,
  );
}

/** Writes until the new member serves, and returns the time of the slowest write. */
async function longestPauseOfAdding(world: World) {
  const adding = add(world);
  let longestMs = 0;
  while (!world.node('z').isReady) {
    const began = performance.now();
    await put(world, 'a', 'blue');
    longestMs = Math.max(longestMs, performance.now() - began);
    await world.simulation.pass(200);
    await Promise.race([adding, Promise.resolve()]);
  }
  await adding;
  return longestMs;
}

it.for([
  ['raft', 'a', ''],
  ['paxos', 'abc', 'c'],
  ['pbft', 'abcd', 'd'],
] as const)('%s: writes pause only briefly although the quorum needs a slow joiner', ([mechanism, ids, down]) =>
  withSlowJoiner(mechanism, ids, async (world) => {
    for (const id of down) world.kill(id);
    await put(world, 'a', 'red');
    expect(await longestPauseOfAdding(world)).toBeLessThan(3000);
    expect(await valuesAt(world, 'z')).toHaveLength(VALUES + 1);
  }),
);

it.for(ORDERED)('%s: a joiner first fetches the writes that no checkpoint holds yet', (mechanism) =>
  inCluster(mechanism, 'abcd', { joiners: ['z'] }, async (world) => {
    await ready(world, 'abcd');
    await Promise.all(Array.from({ length: 20 }, (_, i) => write(world, `k${i}`)));
    await world.join('z');
    const sent = { early: 0, late: 0 };
    world.forge = ({ from, bytes }) => {
      if (decodePeerMessage(bytes)?.t === 'blob')
        sent[world.node(from).epoch.number === 1 ? 'early' : 'late'] += bytes.length;
      return bytes;
    };
    await add(world);
    await ready(world, 'z', 60_000);
    expect(sent.early).toBeGreaterThan(20 * VALUE_BYTES);
    expect(sent.late).toBeLessThan(VALUE_BYTES);
  }),
);

it('a joiner that dies changes nothing, and keeps what it has fetched', () =>
  withSlowJoiner('raft', 'a', async (world) => {
    setTimeout(() => world.kill('z'), 30_000);
    await expect(add(world)).rejects.toThrow('Node "z" was not added, because it stopped answering');
    expect(world.node('a').epoch.number).toBe(1);

    await world.restart('z');
    const adding = add(world);
    await world.simulation.pass(1000);
    expect(world.node('a').migration.joining[0]?.bytes).toBeGreaterThan((VALUES * VALUE_BYTES) / 4);
    await adding;
  }));

it('a joiner that receives nothing changes nothing', () =>
  withSlowJoiner('raft', 'a', async (world) => {
    world.forge = ({ bytes }) => (decodePeerMessage(bytes)?.t === 'blob' ? new Uint8Array() : bytes);
    await expect(add(world)).rejects.toThrow('stopped making progress');
    expect(world.node('a').epoch.number).toBe(1);
  }));

it('a joiner that the writes outpace is not added', () =>
  withSlowJoiner('raft', 'a', async (world) => {
    const writes: Promise<unknown>[] = [];
    const outcome = add(world).then(() => 'added', String);
    while ((await Promise.race([outcome, world.simulation.pass(VALUE_BYTES / BYTES_PER_MS)])) === undefined)
      writes.push(write(world, `more${writes.length}`));
    await Promise.all(writes);
    expect(await outcome).toContain('the state changes as fast');
  }));

it('a cancellation and an explicit timeout end the wait', () =>
  withSlowJoiner('raft', 'a', async (world) => {
    const { migration } = world.node('a');
    setTimeout(() => migration.cancel(), 2000);
    await expect(add(world)).rejects.toMatchObject({ code: 'HS-2057' });
    await expect(add(world, { timeoutMs: 5000 })).rejects.toThrow('did not catch up in time');
    expect([migration.phase, migration.joining, world.node('a').epoch.number]).toEqual(['idle', [], 1]);
  }));

it('a member that loses its data is readmitted while a joiner catches up', () =>
  withSlowJoiner('raft', 'abc', async (world) => {
    const adding = add(world);
    await world.simulation.pass(2000);
    await startBlank(world, 'c');
    await ready(world, 'abc');
    expect(world.node('z').isMember).toBe(false);
    await adding;
    await ready(world, 'abcz');
  }));
