import { describe, expect, it } from 'vitest';
import { IS_LONG, IS_STRICT } from '../../../../../test/strict.ts';
import { decodePeerMessage, encodePeerMessage } from '../../src/epoch/peer-messages.ts';
import { assertOneHistory, IN_TIME_MS } from './guarantees.ts';
import { Load } from '../../../../../test/world/load.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { commandsOf, STATES } from '../../../../../test/world/states.ts';
import { bytes, execute, NODES, PATIENCE_MS, storeCluster, Writer } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const KINDS = ['store', 'streamed'] as const;
const ALL_CASES = ORDERED.flatMap((mechanism) => KINDS.map((state) => [mechanism, state] as const));
/** Every mechanism once, with alternating kinds of state. */
const STRICT_CASES = ORDERED.map((mechanism, i) => [mechanism, KINDS[i % KINDS.length]!] as const);
const PLAIN_CASES = [
  ['raft', 'store'],
  ['pbft', 'streamed'],
] as const;
const CASES: readonly (readonly [string, (typeof KINDS)[number]])[] = IS_LONG ? ALL_CASES : PLAIN_CASES;
/** Each mechanism decides in its own way that a member needs a checkpoint, so CI runs that test with all of them. */
const CATCH_UP_CASES = IS_STRICT && !IS_LONG ? STRICT_CASES : CASES;
/** An action on a file of a checkpoint. */
const FILE_STEP = /blob|root/;
const MISSED = 120;

/** Returns a number of missed writes after which a member needs a checkpoint. PBFT retains the longest log. */
function writesToMiss(mechanism: string): number {
  return IS_LONG || mechanism === 'pbft' ? MISSED : 64;
}

/** Waits until a node has every acknowledged write, and then compares all nodes. */
async function assertCaughtUp(world: World, id: string, { acknowledged }: Writer): Promise<void> {
  const hasAll = (): boolean => (commandsOf(world.node(id))?.length ?? 0) >= acknowledged.length;
  // A member that has failed repeatedly waits up to a minute before it tries again.
  await world.waitFor(hasAll, 2 * PATIENCE_MS, `${id} does not catch up`);
  await assertOneHistory(world, [...new Set([...NODES, id])], acknowledged);
}

/** Returns a counter of the checkpoints that a node has started to fetch because it was behind. */
function countTransfers(world: World, id: string): () => number {
  let count = 0;
  world.onEvent = (event) => {
    if (event.type === 'state-transfer' && event.node === id && !event.isFinished) count++;
  };
  return () => count;
}

describe.each(CATCH_UP_CASES)('%s with the %s state', (mechanism, state) => {
  const options = { ...storeCluster(mechanism), ...STATES[state] };
  const missed = writesToMiss(mechanism);

  it('a member that missed many checkpoints catches up, although it crashes at each of the first steps', () =>
    inWorld(options, async (world) => {
      const [writer, transfers] = [new Writer(world), countTransfers(world, 'd')];
      await writer.write('a', 8);
      world.kill('d');
      await writer.write('a', missed);
      // What a transfer has stored stays, so alternating between the steps before and after a write makes progress.
      let crashes = 0;
      for (let isThrough = false; !isThrough; crashes++) {
        let steps = (crashes % 4) + (crashes < 6 ? 0 : 2 * crashes);
        world.onBoundary = (node, what) => {
          if (node === 'd' && FILE_STEP.test(what) && steps-- === 0) world.kill('d');
        };
        await world.restart('d');
        const isOver = (): boolean => world.isDead('d') || commandsOf(world.node('d'))?.length === missed + 8;
        await world.waitFor(isOver, PATIENCE_MS, 'd does not catch up');
        isThrough = !world.isDead('d');
      }
      world.onBoundary = () => {};
      await writer.write('d', 8);
      await assertCaughtUp(world, 'd', writer);
      expect(crashes).toBeGreaterThan(4);
      expect(transfers()).toBeGreaterThan(0);
    }));
});

describe.each(CASES)('%s with the %s state', (mechanism, state) => {
  const options = { ...storeCluster(mechanism), ...STATES[state] };

  it('a power loss on all members at each step of a checkpoint loses no acknowledged write', () =>
    inWorld(options, async (world) => {
      const acknowledged: string[] = [];
      const steps = ['a blob is written', 'the root is written', 'a blob is removed'];
      for (const [round, step] of steps.flatMap((what) => [`before ${what}`, `after ${what}`]).entries()) {
        world.onBoundary = (_, what) => {
          if (what === step) NODES.forEach((id) => world.kill(id));
        };
        for (let i = 0; !world.isDead('a'); i++) {
          const key = `${round} ${i}`;
          let isDone = false;
          world
            .node('a')
            .propose({ key, value: 'v' }, { timeoutMs: PATIENCE_MS })
            .then(
              () => ((isDone = true), world.notifier.notify()),
              () => {},
            );
          await world.waitFor(() => isDone || world.isDead('a'), PATIENCE_MS, 'a write is not acknowledged');
          if (isDone) acknowledged.push(key);
        }
        world.onBoundary = () => {};
        await Promise.all(NODES.map((id) => world.restart(id)));
      }
      await Promise.all(NODES.map((id) => world.node(id).propose({ key: id, value: 'v' }, { timeoutMs: PATIENCE_MS })));
      await assertOneHistory(world, NODES, [...acknowledged, ...NODES]);
    }));
});

describe.each(CASES)('%s with the %s state', (mechanism, state) => {
  const options = { ...storeCluster(mechanism), ...STATES[state] };
  const missed = writesToMiss(mechanism);

  it('a new member joins after the checkpoint with which its epoch began has been deleted', () =>
    inWorld({ ...options, joiners: ['e'] }, async (world) => {
      const writer = new Writer(world);
      await writer.write('a', 20);
      await world.join('e');
      const { members } = world.node('a').epoch;
      const migrated = world.migrate(
        { mechanism, members: [...members, { ...members[0]!, id: 'e', publicKey: 'e' }] },
        {},
      );
      // It answers that it is ready, and crashes before it has any state.
      world.onBoundary = (_, what) => {
        if (what === 'before it keeps epoch 2') world.kill('e');
      };
      await migrated;
      world.onBoundary = () => {};
      await writer.write('a', MISSED);
      await world.restart('e');
      await world.waitFor(() => world.node('e').isMember, PATIENCE_MS, 'e does not join');
      await writer.write('e', 8);
      await assertCaughtUp(world, 'e', writer);
    }));

  it('a member whose disk fills during a checkpoint or a transfer reports it, and recovers when space is freed', () =>
    inWorld(options, async (world) => {
      const writer = new Writer(world);
      const codes = new Set<string>();
      world.onEvent = (event) => {
        if (event.type === 'node-failed') codes.add(event.error.code);
      };
      for (const step of ['before a blob is written', 'before the root is written', 'before a blob is written']) {
        let free: (() => void) | undefined;
        world.onBoundary = (node, what) => {
          if (node === 'd' && what === step) free ??= world.fillDisk('d');
        };
        await writer.write('a', 48);
        await world.waitFor(() => free !== undefined, PATIENCE_MS, 'd writes no checkpoint');
        free!();
      }
      await assertCaughtUp(world, 'd', writer);
      expect([...codes]).toEqual(['HS-2027']);
    }));

  it('a member ignores the peers that send wrong blobs', () =>
    inWorld(options, async (world) => {
      const writer = new Writer(world);
      let forged = 0;
      world.forge = ({ from, bytes: sent }) => {
        const message = decodePeerMessage(sent);
        if (from === 'c' || message?.t !== 'blob') return sent;
        forged++;
        const wrong = from === 'a' ? message.bytes.map((byte) => byte ^ 1) : message.bytes.subarray(1);
        return encodePeerMessage({ ...message, bytes: wrong });
      };
      world.kill('d');
      await writer.write('a', missed);
      await world.restart('d');
      await assertCaughtUp(world, 'd', writer);
      expect(forged).toBeGreaterThan(0);
    }));
});

it('a member catches up while its peers replace their checkpoints many times a second', () =>
  inWorld({ ...storeCluster('raft'), ...STATES.store }, async (world) => {
    const others = ['a', 'b', 'c'];
    world.kill('d');
    await new Writer(world).write('a', 8);
    await world.node('a').migration.start({ mechanism: 'raft' });
    const load = new Load(world, others, { pauseMs: 10, reads: false });
    await world.waitFor(() => load.acknowledged.length > MISSED, PATIENCE_MS, 'nothing is acknowledged');

    await world.restart('d');
    const hasState = (): boolean => (commandsOf(world.node('d'))?.length ?? 0) > MISSED;
    await world.waitFor(hasState, IN_TIME_MS, 'd does not catch up');

    await load.end();
    await assertOneHistory(world, NODES, load.acknowledged);
  }));

describe('migrations with checkpoints', () => {
  it.each(['quorum', 'crdt'])('revisions keep growing across an epoch of %s', async (keyed) => {
    await inWorld(storeCluster('raft', keyed), async (world) => {
      await new Writer(world).write('a', 20);
      const before = await execute(world, 'a', { type: 'put', key: bytes('k0'), value: bytes('last') });
      await world.migrate({ mechanism: keyed }, { allowWeaker: true });
      await world.waitFor(() => NODES.every((id) => world.node(id).epoch.number === 2), PATIENCE_MS, 'no epoch 2');
      for (const id of NODES) await world.restart(id);
      await world.node('a').propose({ key: 'between', value: 'v' }, { timeoutMs: PATIENCE_MS });
      await world.migrate({ mechanism: 'raft' }, { allowWeaker: true });
      await world.waitFor(() => NODES.every((id) => world.node(id).epoch.number === 3), PATIENCE_MS, 'no epoch 3');
      for (const id of NODES) {
        const { entries } = await execute(world, id, { type: 'range', key: bytes(''), end: bytes('') });
        expect(entries).toHaveLength(21);
        expect(Math.min(...entries.map(({ modRevision }) => modRevision))).toBeGreaterThan(before.revision);
      }
      const old = execute(world, 'a', { type: 'range', key: bytes('k0'), revision: before.revision });
      await expect(old).rejects.toMatchObject({ code: 'HS-2401' });
    });
  });
});
