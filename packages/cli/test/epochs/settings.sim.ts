import { codes, HyperSyncError } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { mechanismsAt } from '../../../../test/world/mechanisms.ts';
import { eventually, type Member } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster, type ServedCluster } from '../../../../test/world/served-cluster.ts';
import { Hosts, release, secondVersion, type Inits } from './releases.ts';

const set = (member: Member, config: object, id = 'raft') =>
  member.cli('migrate', 'start', '--to', id, '--protocol-config', JSON.stringify(config));

async function settingAt(member: Member, name: string, id = 'raft') {
  const { inForce } = await member.cli('info', id);
  return inForce.settings.find((setting: { name: string }) => setting.name === name);
}

const untilAllHave = ({ members }: ServedCluster, config: object) =>
  eventually(() => {
    for (const { node } of members) expect(node.epoch.config).toMatchObject(config);
  });

describe("a vendor's changed default", () => {
  it('applies once every member has it, except where the operator has chosen a value', async () => {
    const next = await release('raft', { defaults: { maxPending: 100, maxInflightAppends: 10, maxAppendBytes: 5000 } });
    // The operator's values equal the old defaults. One is in the nodes' files, and one is set later.
    await inServedCluster({ mechanisms: ['raft'], config: { maxInflightAppends: 64 } }, async (cluster) => {
      const [a, b, c] = cluster.members;
      using hosts = new Hosts(cluster);
      expect(await set(a, { maxAppendBytes: 262144 })).toMatchObject({ effect: 'migrated', epoch: 2 });
      expect(await set(a, { maxAppendBytes: 262144 })).toMatchObject({ effect: 'unchanged' });
      await a.cli('put color blue');

      await hosts.install(next, [a, b]);
      await cluster.world.simulation.pass(10_000);
      expect(a.node.epoch).toMatchObject({ number: 2, config: { maxPending: 16384 } });
      expect((await a.run('status')).stdout).toContain('has other defaults for raft: maxPending 16384 -> 100.');
      expect((await a.run('info raft')).stdout).toMatch(/maxPending +16384 +the default of another release/);

      await hosts.install(next, [c]);
      await untilAllHave(cluster, { maxPending: 100, maxInflightAppends: 64, maxAppendBytes: 262144 });
      await eventually(async () => expect((await b.cli('status')).running.pendingDefaults).toEqual([]));
      expect(await settingAt(b, 'maxPending')).toMatchObject({ value: 100, source: 'vendor' });
      expect(await settingAt(b, 'maxAppendBytes')).toMatchObject({ value: 262144, source: 'operator', default: 5000 });
      expect((await c.run('get color')).stdout.trim()).toBe('blue');

      await set(a, { maxAppendBytes: null });
      expect(await settingAt(a, 'maxAppendBytes')).toMatchObject({ value: 5000, source: 'vendor' });
      expect(await set(a, { maxAppendBytes: null })).toMatchObject({ effect: 'unchanged' });
      expect(hosts.warnings).toEqual([]);
    });
  });

  it.for([
    ['pbft', 'checkpointInterval', 32],
    ['crdt', 'maxLogDots', 5000],
    ['quorum', 'maxKeys', 5000],
  ] as const)('applies under %s', async ([id, name, value]) => {
    const next = await release(id, { defaults: { [name]: value } });
    await inServedCluster({ mechanisms: [id], nodes: FOUR_NODES }, async (cluster) => {
      using hosts = new Hosts(cluster);
      await cluster.members[0].cli('put color blue');
      await hosts.install(next);
      await untilAllHave(cluster, { [name]: value });
      await cluster.world.simulation.pass(10_000);
      expect(cluster.members.map(({ node }) => node.epoch.number)).toEqual([2, 2, 2, 2]);
      expect((await cluster.members[1].run('get color')).stdout.trim()).toBe('blue');
      expect(hosts.warnings).toEqual([]);
    });
  });

  it('that would drop the state waits for the consent of the operator', async () => {
    const id = 'geometric-consensus';
    const next = await release(id, { defaults: { diameterBound: 500 } });
    await inServedCluster({ mechanisms: [id], nodes: FOUR_NODES }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a] = cluster.members;
      const { dimension } = a.node.epoch.config;
      const value = JSON.stringify(Array.from({ length: Number(dimension) }, () => 1));
      await Promise.all(cluster.members.map(({ node }) => node.propose(value)));
      await hosts.install(next);
      await eventually(() => expect(hosts.warnings[0]).toContain('has not applied the changed defaults'));
      expect(a.node.epoch).toMatchObject({ number: 1, config: { diameterBound: 1000 } });
      expect((await a.run('status')).stdout).toContain(`--protocol-config '{"diameterBound":null}'`);
    });
  });

  it('that conflicts with a chosen value is shown with the reason, and applies once that is resolved', async () => {
    const next = await release('raft', { defaults: { electionTimeoutMs: 100 } });
    await inServedCluster({ mechanisms: ['raft'], config: { heartbeatIntervalMs: 30 } }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a] = cluster.members;
      await hosts.install(next);
      expect((await a.run('status')).stdout).toMatch(/rejects its new defaults: \w+Ms must be/);
      await set(a, { heartbeatIntervalMs: 10 });
      await untilAllHave(cluster, { electionTimeoutMs: 100 });
      await eventually(async () => expect((await a.cli('status')).running.settingsProblem).toBeNull());
    });
  });

  it('on which the plugin throws is shown with that error', async () => {
    const next = await release('raft', {
      defaults: { maxPending: 100 },
      plugin: (plugin) => ({
        ...plugin,
        validateConfig(config, nodes) {
          if (config['maxPending'] === 100) throw new HyperSyncError(codes.pluginViolatedInterface, 'It threw.');
          return plugin.validateConfig(config, nodes);
        },
      }),
    });
    await inServedCluster({ mechanisms: ['raft'] }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a] = cluster.members;
      await hosts.install(next, [a]);
      expect((await a.run('status')).stdout).toContain('fails when it checks its settings: It threw.');
    });
  });
});

it("the operator's choices stay through a change of members, and not through a change of mechanism", () =>
  inServedCluster({ mechanisms: ['raft', 'paxos'], config: { maxPending: 7 } }, async ({ members: [a] }) => {
    await a.cli('members remove n3');
    expect(a.node.epoch.chosen).toEqual(['maxPending']);
    await a.cli('migrate start --to paxos');
    expect(a.node.epoch).not.toHaveProperty('chosen');
    expect(await a.cli('info raft')).not.toHaveProperty('inForce');
    await expect(set(a, { maxPendng: null }, 'paxos')).rejects.toThrow(/HS-2015[^]*neither a value nor a default/);
  }));

describe('a plugin that renames, drops and adds settings', () => {
  const formerSettings = { maxPending: 'maxRequests', maxAppendBytes: 'maxBatchBytes', leaseMs: null };
  const defaults = { maxPending: null, maxAppendBytes: null, leaseMs: null, maxRequests: 16384, maxBatchBytes: 5000 };
  const secondRelease = (inits: Inits) =>
    release('raft', {
      plugin: secondVersion({ formerSettings, formats: { min: 1, max: 2 } }, { inits, added: ['jitter'] }),
      defaults: { ...defaults, jitter: 3 },
    });

  it('gets the values under their new names, and can still be rolled back', async () => {
    const inits: Inits = new Map();
    const [first, second] = [await mechanismsAt(['raft']), await secondRelease(inits)];
    await inServedCluster({ mechanisms: ['raft'], config: { maxPending: 7, leaseMs: 0 } }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a, b] = cluster.members;
      await hosts.install(second, [a]);
      expect(inits.get(a.id)!.config).toMatchObject({ maxRequests: 7, maxBatchBytes: 262144 });
      expect(Object.keys(inits.get(a.id)!.config).filter((name) => name in formerSettings)).toEqual([]);
      await set(a, { maxRequests: 8 });
      await eventually(() => expect(b.node.epoch.number).toBe(a.node.epoch.number));
      expect(await settingAt(b, 'maxPending')).toMatchObject({ value: 8, source: 'operator' });
      expect(await set(a, { maxPending: 8 })).toMatchObject({ effect: 'unchanged' });
      await expect(set(a, { maxRequests: 9, leaseMs: 5 })).rejects.toThrow(/HS-2015[^]*no longer has the setting/);

      await hosts.install(second, cluster.members.slice(1));
      await eventually(() => expect(inits.get(b.id)!.config).toMatchObject({ maxBatchBytes: 5000, jitter: 3 }));

      await expect(set(a, { maxPending: 1, maxRequests: 2 })).rejects.toThrow('give only one of them');
      await set(a, { jitter: 4 });
      await hosts.install(first, [a]);
      expect((await a.run('status')).stdout).toContain('rejects the settings in force: jitter');
      await set(b, { jitter: null });
      await eventually(() => expect(a.node.epoch.number).toBe(b.node.epoch.number));
      await a.cli('members remove n3');
      await hosts.install(first, [b]);
      await eventually(() =>
        expect(a.node.epoch.config).toEqual({ ...first.host.plugin('raft').entry.config, maxPending: 8 }),
      );
    });
  });

  it('is not migrated to while a member has the earlier build', async () => {
    const second = await release('raft', { plugin: secondVersion({ formerSettings }), defaults }, ['paxos']);
    await inServedCluster({ mechanisms: ['paxos', 'raft'] }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a] = cluster.members;
      await hosts.install(second, [a]);
      await expect(a.cli('migrate start --to raft')).rejects.toThrow('Install the same release on every member first');
    });
  });

  it('has the former names removed from the record when its format is raised', async () => {
    const second = await secondRelease(new Map());
    await inServedCluster({ mechanisms: ['raft'], config: { maxPending: 7, leaseMs: 0 } }, async (cluster) => {
      using hosts = new Hosts(cluster);
      const [a] = cluster.members;
      await hosts.install(second);
      await untilAllHave(cluster, { jitter: 3 });
      await a.cli('feature-version raise --yes');
      expect(a.node.epoch.config).toEqual({ ...second.host.plugin('raft').entry.config, maxRequests: 7 });
      expect(a.node.epoch.chosen).toEqual(['maxRequests']);
    });
  });
});
