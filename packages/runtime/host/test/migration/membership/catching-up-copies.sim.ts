// @module-tag slow
import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { COPY_PART_TOPIC } from '../../../src/epoch/messages/state-copies.ts';
import { decodePeerMessage } from '../../../src/epoch/peer-messages.ts';
import { inCluster, ready, setMembers } from '../../identity/cluster.ts';
import { CommandLog, StreamingCommandLog } from '../../../../../../test/world/command-log.ts';
import type { World, WorldOptions } from '../../../../../../test/world/world.ts';

const STATE_BYTES = 200_000;
const VALUE_BYTES = 1000;
/** The state takes 20 s to cross the link. */
const BYTES_PER_MS = 10;

const noise = (seed: string, length: number) => hash('shake256', seed, { outputLength: length / 2 });

function write(world: World, key: string, bytes = 200) {
  const node = world.node('a');
  const value = noise(key, bytes);
  return node.propose(node.descriptor.guarantee === 'register' ? { key, value } : value, { timeoutMs: 60_000 });
}

function withSlowJoiner(
  mechanism: string,
  ids: string,
  options: Partial<WorldOptions>,
  scenario: (world: World) => Promise<void>,
) {
  return inCluster(mechanism, ids, { joiners: ['z'], ...options }, async (world) => {
    await ready(world, ids);
    await Promise.all(Array.from({ length: STATE_BYTES / VALUE_BYTES }, (_, i) => write(world, `k${i}`, VALUE_BYTES)));
    world.throttle('z', BYTES_PER_MS);
    await world.join('z');
    await scenario(world);
  });
}

function add(world: World) {
  const { mechanism, members } = world.node('a').epoch;
  return world.migrate({ mechanism, members: [...members, { id: 'z', address: '', weight: 1, publicKey: 'z' }] }, {});
}

/** Writes until the new member serves, with a new key every 200 ms, and returns the time of the slowest write. */
async function longestPauseOfAdding(world: World, intervalMs = 200) {
  const adding = add(world);
  let longestMs = 0;
  for (let i = 0; !world.node('z').isReady; i++) {
    const began = performance.now();
    await write(world, `later${Math.floor((i * intervalMs) / 200)}`);
    longestMs = Math.max(longestMs, performance.now() - began);
    await world.simulation.pass(intervalMs);
    await Promise.race([adding, Promise.resolve()]);
  }
  await adding;
  return longestMs;
}

/** Counts the bytes of state that are sent to the new member. */
function countState(world: World) {
  const sent = { bytes: 0 };
  world.forge = ({ to, bytes }) => {
    if (to === 'z' && bytes.length > 1000) sent.bytes += bytes.length;
    return bytes;
  };
  return sent;
}

async function expectSameState(world: World) {
  world.throttle('z', Infinity);
  await world.simulation.pass(3000);
  const [theirs, ours] = await Promise.all(['z', 'a'].map((id) => world.node(id).entries()));
  expect(theirs!.entries).toEqual(ours!.entries);
}

it.for([
  ['quorum', 'a', '', {}],
  ['quorum', 'abc', 'c', {}],
  ['raft', 'a', '', { machine: () => new CommandLog() }],
  ['pbft', 'abcd', 'd', { machine: () => new CommandLog() }],
  ['raft', 'a', '', { machine: () => new StreamingCommandLog() }],
  ['pbft', 'abcd', 'd', { machine: () => new StreamingCommandLog() }],
] as const)('%s on %s, case %#: writes pause only briefly for a slow joiner', ([mechanism, ids, down, options]) =>
  withSlowJoiner(mechanism, ids, options, async (world) => {
    for (const id of down) world.kill(id);
    await write(world, 'first');
    expect(await longestPauseOfAdding(world)).toBeLessThan(3000);
    await expectSameState(world);
  }),
);

it.for([
  ['a', ''],
  ['ab', ''],
  ['abc', ''],
  ['abc', 'c'],
  ['abcde', 'de'],
] as const)(
  'quorum on %s without "%s": the old epoch serves until the joiner has nearly all of the state',
  ([ids, down]) =>
    withSlowJoiner('quorum', ids, { realDurations: true }, async (world) => {
      for (const id of down) world.kill(id);
      const sent = countState(world);
      let sentBeforeSeal: number | undefined;
      world.onEvent = ({ type }) => {
        if (type === 'sealed') sentBeforeSeal ??= sent.bytes;
      };
      expect(await longestPauseOfAdding(world, 50)).toBeLessThan(250);
      expect(sentBeforeSeal).toBeGreaterThan(STATE_BYTES);
      expect(sent.bytes - sentBeforeSeal!).toBeLessThan(STATE_BYTES / 100);
      await expectSameState(world);
    }),
);

it('a joiner gets a state with which the current epoch began only once', () =>
  withSlowJoiner('quorum', 'ab', {}, async (world) => {
    await setMembers(world, 'a', 'a');
    const sent = countState(world);
    await add(world);
    await ready(world, 'z', 3000);
    expect(sent.bytes).toBeGreaterThan(STATE_BYTES);
    expect(sent.bytes).toBeLessThan(1.2 * STATE_BYTES);
  }));

it('a joiner whose copy is wrong fetches the whole genesis', () =>
  withSlowJoiner('quorum', 'a', {}, async (world) => {
    world.forge = ({ bytes }) => {
      const isCopy = decodePeerMessage(bytes)?.t === 'reply' && bytes.length > 1000;
      return isCopy ? bytes.with(500, bytes[500]! ^ 1) : bytes;
    };
    await add(world);
    await ready(world, 'z', 60_000);
    await expectSameState(world);
  }));

it('a joiner continues its copy after the calls for it were lost', () =>
  withSlowJoiner('quorum', 'a', {}, async (world) => {
    const adding = add(world);
    await world.simulation.pass(10_000);
    world.forge = ({ bytes }) => {
      const message = decodePeerMessage(bytes);
      return message?.t === 'call' && message.topic === COPY_PART_TOPIC ? new Uint8Array() : bytes;
    };
    await world.simulation.pass(30_000);
    const sent = countState(world);
    await adding;
    await ready(world, 'z', 3000);
    expect(sent.bytes).toBeLessThan(0.7 * STATE_BYTES);
  }));

it('a joiner fetches the genesis from another member if the coordinator leaves', () =>
  withSlowJoiner('quorum', 'abc', {}, async (world) => {
    await setMembers(world, 'a', 'bcz');
    await ready(world, 'z', 60_000);
  }));

it.for(['geometric-consensus', 'riemannian-barycenter'])(
  '%s: a joiner needs no state from earlier rounds',
  (mechanism) =>
    inCluster(mechanism, 'abcd', { joiners: ['z'] }, async (world) => {
      const propose = (ids: string, x: number) =>
        Promise.all(ids.split('').map((id) => world.node(id).propose([x, 0.01], { timeoutMs: 60_000 })));
      for (let round = 0; round < 10; round++) await propose('abcd', round / 100);
      await world.join('z');
      let genesisBytes = 0;
      world.forge = ({ bytes }) => {
        const message = decodePeerMessage(bytes);
        if (message?.t === 'part') genesisBytes = Math.max(genesisBytes, message.total);
        return bytes;
      };
      await add(world);
      await ready(world, 'z');
      expect(genesisBytes).toBeGreaterThan(0);
      expect(genesisBytes).toBeLessThan(2000);
    }),
);
