import { expect, it } from 'vitest';
import { mechanismsAt } from '../../../../test/world/mechanisms.ts';
import { eventually } from '../../../../test/world/member.ts';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';
import { requireFeatureSupport } from '../../../runtime/host/src/node/plugin-support.ts';
import { Hosts, release, secondVersion, type Inits } from './releases.ts';

const TWO = { formats: { min: 1, max: 2 } };
const formatsIn = (inits: Inits) => [...inits.values()].map(({ format }) => format ?? 1);

it.for(['raft', 'crdt', 'quorum'])(
  '%s uses a new format once every member has it and the operator raises it',
  async (id) => {
    const inits: Inits = new Map();
    const [first, second] = [await mechanismsAt([id]), await release(id, { plugin: secondVersion(TWO, { inits }) })];
    await inServedCluster({ mechanisms: [id] }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a, b, c] = cluster.members;
      await a.cli('put color blue');
      await hosts.install(second, [a, b]);
      expect((await a.cli('status')).running.formats).toEqual({ current: 1, available: 1 });
      await expect(a.cli('feature-version raise --yes')).rejects.toThrow(/n3.* is too old for its format 2/);
      await c.stop();
      await expect(a.cli('feature-version raise --yes')).rejects.toThrow('Every member must confirm');
      await c.start();

      await hosts.install(second, [c]);
      await eventually(async () => expect((await a.run('status')).stdout).toContain('Every member supports format 2'));
      await expect(a.cli('feature-version raise')).rejects.toThrow('rolled back to a plugin that lacks format 2');
      expect(formatsIn(inits)).toEqual([1, 1, 1]);

      expect(await a.cli('feature-version raise --yes')).toMatchObject({ changed: true, format: 2 });
      await eventually(() => expect(formatsIn(inits)).toEqual([2, 2, 2]));
      expect(await b.cli('feature-version raise --yes')).toMatchObject({ changed: false, format: 2 });
      await a.cli('members remove n3 --allow-weaker');
      expect(inits.get(a.id)).toMatchObject({ epoch: 3, format: 2 });
      expect((await b.run('get color')).stdout.trim()).toBe('blue');
      const lower = { mechanism: id, format: 1 };
      await expect(a.rest('POST', '/v1/cluster/migration', lower)).rejects.toThrow('cannot be lowered');
      expect(() => requireFeatureSupport(first.host, a.node.epoch)).toThrow('is too old for its format 2');
    });
  },
);

it('a new cluster starts with the newest format, and a migration with the oldest', () => {
  const builds = {
    raft: { plugin: secondVersion(TWO) },
    paxos: { plugin: secondVersion({ formats: { min: 2, max: 3 } }) },
  };
  return inServedCluster({ mechanisms: ['raft', 'paxos'], builds }, async ({ members: [a] }) => {
    expect(a.node.epoch.format).toBe(2);
    await a.cli('migrate start --to paxos');
    expect(await a.cli('feature-version show')).toMatchObject({ format: 2, newestFormat: 3, reason: null });
    await a.cli('migrate start --to raft');
    expect(a.node.epoch).not.toHaveProperty('format');
  });
});

it('a build that has given up the format in use says which version to run first', async () => {
  const third = await release('raft', { plugin: secondVersion({ formats: { min: 2, max: 3 } }) });
  await inServedCluster({ mechanisms: ['raft'] }, async ({ members: [a] }) => {
    expect(() => requireFeatureSupport(third.host, a.node.epoch)).toThrow(
      'needs its format 2 or later, but the cluster uses format 1',
    );
  });
});

it.for(['disk', 'host'] as const)(
  'a founder that loses its %s rejoins, although its release would found the cluster differently',
  async (lost) => {
    const second = await release('raft', { plugin: secondVersion(TWO), defaults: { maxPending: 100 } });
    await inServedCluster({ mechanisms: ['raft'] }, async (cluster) => {
      const [a, , c] = cluster.members;
      await a.cli('put color blue');
      await c.kill();
      cluster.world.wipe(c.id, lost);
      cluster.world.host(c.id).installed = second;
      await c.start();
      await c.untilConnected();
      expect((await c.run('get color')).stdout.trim()).toBe('blue');
      expect(c.node.epoch).toMatchObject({ number: 2, config: { maxPending: 16384 } });
      expect(c.node.epoch).not.toHaveProperty('format');
    });
  },
);
