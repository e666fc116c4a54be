import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import { describeEvent } from '../../src/telemetry/event-texts.ts';
import { MECHANISMS } from '../../../../../test/world/mechanisms.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';
import { commits, giveReadings, NODES, proposalFor } from './writes.ts';

/** The leader, or any member if there is none, and one other member. */
interface Roles {
  readonly leader: NodeId;
  readonly other: NodeId;
}

async function inCluster(
  mechanism: string,
  scenario: (world: World, roles: Roles) => Promise<void>,
  options: Partial<WorldOptions> = {},
): Promise<void> {
  const defaults = { mechanisms: [mechanism], nodes: NODES, reporting: true, featureVersion: FEATURE_VERSION } as const;
  await inWorld({ ...defaults, ...options }, async (world) => {
    await giveReadings(world);
    expect(await commits(world.node('a'))).toBe(true);
    await world.simulation.pass(1500);
    const leader = world.node('a').leader ?? 'a';
    await scenario(world, { leader, other: NODES.find((id) => id !== leader)! });
  });
}

function logOf(world: World, id: NodeId, pattern = /^node\./): readonly string[] {
  const ids = world.node(id).record.noted.map(({ event }) => describeEvent(event).id);
  return ids.filter((one) => pattern.test(one));
}

/** Writes without a break, and returns the longest time that a write took. */
async function keepWriting(world: World, id: NodeId, forMs: number): Promise<number> {
  const { simulation } = world;
  const until = simulation.ms + forMs;
  let longestMs = 0;
  while (simulation.ms < until) {
    const began = simulation.ms;
    expect(await commits(world.node(id), 60_000)).toBe(true);
    longestMs = Math.max(longestMs, simulation.ms - began);
    await simulation.pass(250);
  }
  return longestMs;
}

const tolerances = (world: World): number[] => NODES.map((id) => world.node(id).health.mayStillFail);

describe.each(MECHANISMS)('%s', (mechanism) => {
  it('goes on without a member whose disk hangs, counts it as failed, and takes it back afterwards', async () => {
    await inCluster(mechanism, async (world, { leader, other }) => {
      const before = tolerances(world);
      const release = world.volumeOf(leader).hang();
      expect(await keepWriting(world, other, 9000)).toBeLessThan(5000);
      expect(world.node(leader).health.reason).toMatchObject({ kind: 'stalled' });
      expect(tolerances(world)).toEqual(before.map((count) => count - 1));
      expect(world.node(other).health.members).toContainEqual(
        expect.objectContaining({ id: leader, state: 'failed', problem: 'its disk does not complete writes' }),
      );
      if (['raft', 'paxos', 'pbft'].includes(mechanism)) expect(world.node(other).leader).not.toBe(leader);
      await expect(world.node(leader).propose(proposalFor(world.node(leader).descriptor))).rejects.toMatchObject({
        code: 'HS-2059',
        details: { reason: 'not-accepted' },
      });

      release();
      await world.simulation.pass(10_000);
      expect(tolerances(world)).toEqual(before);
      expect(logOf(world, leader).at(0)).toBe('node.unready');
      expect(logOf(world, leader).at(-1)).toBe('node.recovered');
      expect(await commits(world.node(leader))).toBe(true);
    });
  });
});

describe.each(['raft', 'pbft', 'crdt'])('%s', (mechanism) => {
  it('finds the hung disk of an idle member', async () => {
    await inCluster(mechanism, async (world, { other }) => {
      const release = world.volumeOf(other).hang();
      await world.simulation.pass(8500);
      expect(NODES.filter((id) => !world.node(id).isReady)).toEqual([other]);
      release();
    });
  });

  it('keeps a member whose syncs take two seconds, and logs them once', async () => {
    await inCluster(mechanism, async (world, { leader }) => {
      world.volumeOf(leader).delayMs = 2000;
      await keepWriting(world, leader, 15_000);
      expect(logOf(world, leader, /^(node|disk)\./)).toEqual(['disk.slow']);
    });
  });
});

describe.each(['raft', 'paxos', 'crdt'])('%s', (mechanism) => {
  it.each([0, 10_000])('keeps all members if all disks turn slow, %i ms before the next write', async (idleMs) => {
    await inCluster(mechanism, async (world, { other }) => {
      for (const id of NODES) world.volumeOf(id).delayMs = 3500;
      await world.simulation.pass(idleMs);
      await keepWriting(world, other, 15_000);
      expect(NODES.flatMap((id) => logOf(world, id))).toEqual([]);
    });
  });
});

describe.each(['raft', 'paxos'])('%s', (mechanism) => {
  it('replaces a leader whose heartbeats arrive and whose entries do not', async () => {
    await inCluster(mechanism, async (world, { leader, other }) => {
      world.loses = ({ from, bytes }) => from === leader && bytes.length > 1450;
      await world.node(other).propose({ key: 'large', value: 'x'.repeat(3000) }, { timeoutMs: 25_000 });
      expect(world.node(other).leader).not.toBe(leader);
      expect(logOf(world, leader)).toContain('node.unready');
      await world.simulation.pass(3000);
      expect(tolerances(world)).toEqual([1, 1, 1, 1]);
    });
  });

  it('counts no member as stalled while a write is crossing a slow link', async () => {
    await inCluster(mechanism, async (world, { leader, other }) => {
      world.loses = ({ from, bytes }) => from === leader && bytes.length > 1450;
      world.reportCongestion(NODES.filter((id) => id !== leader));
      const written = world.node(other).propose({ key: 'large', value: 'x'.repeat(3000) }, { timeoutMs: 60_000 });
      await world.simulation.pass(25_000);
      world.loses = () => false;
      world.reportCongestion([]);
      await written;
      expect(NODES.flatMap((id) => logOf(world, id))).toEqual([]);
      expect(world.node(other).leader).toBe(leader);
    });
  });
});

it('paxos keeps a leader whose heartbeats a congested link holds up, and replaces one that stays silent', async () => {
  await inCluster('paxos', async (world, { leader, other }) => {
    world.reportCongestion([other]);
    world.loses = ({ from }) => from === leader;
    await world.simulation.pass(250); // two and a half election timeouts
    expect(world.node(other).leader).toBe(leader);
    expect(await commits(world.node(other), 10_000)).toBe(true);
  });
});

it('a member that cannot commit is not ready, and becomes ready again without a write', async () => {
  await inCluster('tendermint', async (world, { other }) => {
    world.loses = ({ from }) => from === other;
    expect(await commits(world.node(other), 32_000)).toBe(false);
    expect(world.node(other).health.reason?.message).toContain('writes do not commit');
    expect(tolerances(world)).toEqual([0, 0, 0, 0]);
    world.loses = () => false;
    await world.simulation.pass(16_000);
    expect(tolerances(world)).toEqual([1, 1, 1, 1]);
  });
});

it('a member is stalled if only the files of its state hang', async () => {
  await inCluster('raft', async (world, { leader, other }) => {
    const release = world.volumeOf(leader).hang(/blob/);
    for (let i = 0; i < 10; i++) await world.node(other).propose({ key: 'large', value: new Uint8Array(512 * 1024) });
    expect(await keepWriting(world, other, 5000)).toBeLessThan(5000);
    expect(world.node(leader).health.reason).toMatchObject({ kind: 'stalled' });
    release();
  });
});

it('a member that the quorum needs serves with a very slow disk, and reports one that hangs', async () => {
  const scenario = async (world: World): Promise<void> => {
    const volume = world.volumeOf('a');
    volume.delayMs = 6000;
    await keepWriting(world, 'a', 15_000);
    expect(logOf(world, 'a')).toEqual([]);
    volume.delayMs = 0;
    const release = volume.hang();
    await world.simulation.pass(16_000);
    expect(world.node('a').health).toMatchObject({ reason: { kind: 'stalled' }, mayStillFail: -1 });
    release();
  };
  await inCluster('raft', scenario, { nodes: ['a'] });
});

it('low disk space is logged once, until clearly more is free, and leaves the member ready', async () => {
  await inCluster('crdt', async (world) => {
    for (const gibibytes of [0.9, 1.1, 0.9, 2]) {
      world.volumeOf('a').freeBytes = gibibytes * 2 ** 30;
      await world.simulation.pass(11_000);
    }
    expect(logOf(world, 'a', /^(node|disk)\./)).toEqual(['disk.space-low', 'disk.space-recovered']);
  });
});
