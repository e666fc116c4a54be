/** @file The upgrade protocol in a deterministic simulation. Every run checks the cluster's invariants. */
import { Prng } from '@hypersync/consensus-kit';
import { describe, expect, it } from 'vitest';
import type { UpgradeStep } from '../../../packages/runtime/host/src/upgrade/api.ts';
import { IS_LONG } from '../../strict.ts';
import { seedRange } from '../../seed.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { NEW, OLD, type Defect, type SimulatedHost } from './simulated-host.ts';

const POSITIONS = [0, 1, 2];
const FORWARD_STEPS = ['preparing', 'prepared', 'restarting', 'soaking', 'upgraded'] as const;
const BACKWARD_STEPS = ['reverting', 'reverted'] as const;

type Fault = (cluster: SimulatedCluster, host: SimulatedHost) => void;

const FAULTS = {
  'the death of an updater': (_, host) => host.killUpdater(),
  'the death of a node': (_, host) => host.killNode(),
  'a power cut': (cluster, host) => {
    host.powerOff();
    cluster.after(1000, 3000, () => host.powerOn());
  },
  'a lost part': (_, host) => {
    host.killNode();
    host.disk.part = null;
  },
  'a lost journal': (_, host) => {
    host.killUpdater();
    host.disk.journal = null;
  },
} satisfies Record<string, Fault>;

/** Runs an upgrade until a member has stored a step. The last member's release crashes if the step needs that. */
async function reach(step: UpgradeStep, position = 1): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.boot();
  if (step === 'reverting' || step === 'reverted') cluster.host(2).defects.add('crashes while soaking');
  cluster.start();
  await cluster.runUntil(() => cluster.host(position).member?.part?.step === step);
  return cluster;
}

async function startWith(position: number, ...defects: Defect[]): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.boot({ seed: position });
  for (const defect of defects) cluster.host(position).defects.add(defect);
  cluster.start();
  return cluster;
}

const progress = (cluster: SimulatedCluster) => cluster.host(0).member?.status.upgrade;

describe('a release', () => {
  it('is installed with one restart of each member', async () => {
    const cluster = await startWith(0);
    expect(await cluster.settle()).toBe('done');
    expect(cluster.restarts).toEqual([1, 1, 1]);
  });

  it.each([
    { same: [0, 1, 2], restarts: [0, 0, 0] },
    { same: [0, 2], restarts: [0, 1, 0] },
  ])('is installed without a restart of the members $same, which run its contents', async ({ same, restarts }) => {
    const cluster = await SimulatedCluster.boot();
    for (const position of same) cluster.host(position).hasSameContents = true;
    cluster.start();
    expect(await cluster.settle()).toBe('done');
    expect(cluster.restarts).toEqual(restarts);
  });

  it('is rolled back without a restart of a member that ran its contents', async () => {
    const cluster = await startWith(2, 'crashes while soaking');
    cluster.host(0).hasSameContents = true;
    expect(await cluster.settle()).toBe('rolled-back');
    expect(cluster.restarts[0]).toBe(0);
  });

  it.each(['abort', 'crash'])('says on every member what the hosts go back to after the %s', async (cause) => {
    const cluster = await SimulatedCluster.boot();
    for (const host of cluster.hosts) host.warnings = { switched: 'A step is crossed.', unchanged: 'It is recalled.' };
    if (cause === 'crash') cluster.host(1).defects.add('crashes while soaking');
    cluster.start();
    await cluster.runUntil(() => cluster.host(1).member?.part?.step === 'restarting' && cluster.host(1).restarts > 0);
    expect(progress(cluster)?.reason).toBeNull();
    if (cause === 'abort') cluster.abort(cluster.host(2));
    expect(await cluster.settle()).toBe('rolled-back');
    await cluster.runFor(2000);
    for (const { member } of cluster.hosts) {
      expect(member?.status.upgrade?.reason).toContain('Warning for "n1", "n2": A step is crossed.');
      expect(member?.status.upgrade?.reason).toContain('Warning for "n3": It is recalled.');
    }
  });

  it('finishes a soak that is longer than a scheduled epoch', async () => {
    const cluster = await SimulatedCluster.boot();
    const view = cluster.view.bind(cluster);
    cluster.view = (host) =>
      cluster.now % 2000 < 300 ? { ...view(host), isReady: false, isEpochChanging: true } : view(host);
    cluster.start({ soakSeconds: 3 });
    expect(await cluster.settle()).toBe('done');
  });

  it.each(POSITIONS)('restarts nothing if host %i cannot prepare it', async (position) => {
    const cluster = await startWith(position, 'prepare fails');
    expect(await cluster.settle()).toBe('cancelled');
    expect(cluster.restarts).toEqual([0, 0, 0]);
    expect(progress(cluster)?.reason).toContain(`Node "${cluster.host(position).id}" failed`);
    expect(cluster.hosts.filter(({ disk }) => disk.hasNew)).toEqual([]);
  });

  describe.each([
    ['crashes before its socket', 'did not come back'],
    ['crashes while soaking', 'process ended'],
    ['restart fails', 'ended with 1'],
    ['restart does nothing', 'did not start the node'],
  ] as const)('with the defect "%s"', (defect, reason) => {
    it.each(POSITIONS)('on host %i is rolled back, and later members never restart', async (position) => {
      const cluster = await startWith(position, defect);
      expect(await cluster.settle()).toBe('rolled-back');
      expect(progress(cluster)?.reason).toContain(reason);
      expect(cluster.restarts.slice(position + 1).filter((count) => count > 0)).toEqual([]);
    });
  });

  it('stays on a host whose previous generation can no longer start', async () => {
    const cluster = await startWith(1, 'previous cannot start');
    cluster.host(2).defects.add('crashes while soaking');
    expect(await cluster.settle()).toBe('stopped');
    expect(cluster.releases).toEqual([NEW, NEW, OLD]);
    expect(progress(cluster)?.reason).toContain('cannot go back');
  });
});

describe.each(FORWARD_STEPS)('while the second member is %s', (step) => {
  it('an abort takes every member back', async () => {
    const cluster = await reach(step);
    cluster.abort(cluster.host(1));
    expect(await cluster.settle()).toMatch(/^(cancelled|rolled-back)$/);
  });

  it('an abort with keep takes no running member back', async () => {
    const cluster = await reach(step);
    const { releases } = cluster;
    cluster.abort(cluster.host(1), { keep: true });
    expect(await cluster.settle()).toBe('stopped');
    expect(cluster.releases).toEqual(releases);
  });

  it('the upgrade survives the death of an updater', async () => {
    const cluster = await reach(step);
    cluster.host(1).killUpdater();
    expect(await cluster.settle()).toBe('done');
  });

  it('the upgrade survives a power cut', async () => {
    const cluster = await reach(step);
    FAULTS['a power cut'](cluster, cluster.host(1));
    expect(await cluster.settle()).toBe('done');
  });

  it.each(['the death of a node', 'a lost part'] as const)('%s counts only against the new release', async (fault) => {
    const cluster = await reach(step);
    const expected = cluster.host(1).release === NEW ? 'rolled-back' : 'done';
    FAULTS[fault](cluster, cluster.host(1));
    expect(await cluster.settle()).toBe(expected);
  });

  it('a lost journal stops the upgrade only if that member has had its turn', async () => {
    const cluster = await reach(step);
    FAULTS['a lost journal'](cluster, cluster.host(1));
    expect(await cluster.settle()).toBe(step === 'preparing' || step === 'prepared' ? 'done' : 'stopped');
  });
});

describe.each(BACKWARD_STEPS)('while the second member is %s', (step) => {
  it.each(['the death of an updater', 'the death of a node', 'a power cut', 'a lost part'] as const)(
    'the rollback survives %s',
    async (fault) => {
      const cluster = await reach(step);
      FAULTS[fault](cluster, cluster.host(1));
      expect(await cluster.settle()).toBe('rolled-back');
    },
  );

  it('an abort with keep leaves the first member upgraded', async () => {
    const cluster = await reach(step);
    cluster.abort(cluster.host(0), { keep: true });
    expect(await cluster.settle()).toBe('stopped');
    expect(cluster.host(0).release).toBe(NEW);
  });
});

describe('an upgrade', () => {
  it.each([1, 2, 3, 4, 5])('is cancelled with another that starts at the same time (seed %i)', async (seed) => {
    const cluster = await SimulatedCluster.boot({ seed, lossPercent: 40 });
    cluster.start({}, cluster.host(0));
    cluster.start({}, cluster.host(2));
    expect(await cluster.settle()).toBe('cancelled');
    expect(cluster.restarts).toEqual([0, 0, 0]);
  });

  it.each([
    { weights: [2, 2, 2, 1], outcome: 'done' },
    { weights: [2, 1, 1, 3], outcome: 'done' },
    { weights: [1, 3, 1], outcome: 'rolled-back' },
  ])('restarts only members that the weights $weights can spare', async ({ weights, outcome }) => {
    const cluster = await SimulatedCluster.boot({ weights });
    cluster.start();
    expect(await cluster.settle()).toBe(outcome);
  });

  it('waits while a later member is down and the quorum needs it', async () => {
    const cluster = await reach('soaking', 0);
    cluster.host(2).killNode(6000);
    await cluster.runFor(5000);
    expect(cluster.restarts).toEqual([1, 0, 0]);
    expect(progress(cluster)?.waitingFor).toContain('Node "n2" cannot restart without losing the quorum');
    expect(await cluster.settle()).toBe('done');
  });

  it.each([
    [true, 'done'],
    [false, 'cancelled'],
  ])('of a single member with allowDowntime %s is %s', async (allowDowntime, outcome) => {
    const cluster = await SimulatedCluster.boot({ weights: [1] });
    cluster.start({ allowDowntime });
    expect(await cluster.settle()).toBe(outcome);
  });

  it.each([
    [100, 'cancelled'],
    [3000, 'done'],
  ])('whose first restart must begin within %i ms is %s', async (windowMs, outcome) => {
    const cluster = await SimulatedCluster.boot();
    const notAfter = cluster.now + windowMs;
    cluster.start({ notAfter });
    expect(await cluster.settle()).toBe(outcome);
    expect(cluster.now).toBeGreaterThan(notAfter);
  });

  it('is stuck while a host stays dead, until it is aborted with keep', async () => {
    const cluster = await reach('soaking');
    cluster.host(1).powerOff();
    await cluster.runUntil(() => progress(cluster)?.isStuck === true);
    expect(progress(cluster)?.waitingFor).toBe('Node "n2" has yet to come back.');
    cluster.abort(cluster.host(0), { keep: true });
    expect(await cluster.settle([cluster.host(0), cluster.host(2)])).toBe('stopped');
    expect(cluster.releases).toEqual([NEW, null, OLD]);
  });

  it('is stuck if a host loses its journal while its node cannot start, until it is rolled back by hand', async () => {
    const cluster = await startWith(1, 'crashes before its socket');
    const host = cluster.host(1);
    await cluster.runUntil(() => host.release === NEW);
    FAULTS['a lost journal'](cluster, host);
    await cluster.runUntil(() => progress(cluster)?.isStuck === true);
    host.disk.active = OLD;
    expect(await cluster.settle()).toBe('stopped');
    expect(cluster.releases).toEqual([NEW, OLD, OLD]);
  });

  it('is stuck if a restart command fails on the way back, until that node is restarted by hand', async () => {
    const cluster = await reach('upgraded');
    cluster.host(1).defects.add('restart fails');
    cluster.abort(cluster.host(1));
    await cluster.runUntil(() => progress(cluster)?.isStuck === true);
    expect(progress(cluster)?.waitingFor).toBe('The updater of node "n2" has yet to take it back.');
    cluster.host(1).killNode();
    expect(await cluster.settle()).toBe('rolled-back');
  });
});

it('an aborted upgrade names the member that keeps the release because it lost both of its records', async () => {
  const cluster = await reach('restarting');
  FAULTS['a lost journal'](cluster, cluster.host(0));
  FAULTS['a lost part'](cluster, cluster.host(0));
  cluster.abort(cluster.host(2));
  expect(await cluster.settle()).toBe('stopped');
  expect(cluster.releases).toEqual([NEW, OLD, OLD]);
  expect(progress(cluster)?.reason).toContain('still run release 2: "n1"');
});

/** Whether a fault leaves a record from which the protocol can recover. */
function isRecoverable(fault: Fault, host: SimulatedHost, hosts: readonly SimulatedHost[]): boolean {
  if (fault === FAULTS['a lost part']) return hosts.some((other) => other !== host && other.disk.part !== null);
  const isNodeSilent = host.disk.active === NEW && host.defects.has('crashes before its socket');
  return fault !== FAULTS['a lost journal'] || !isNodeSilent;
}

describe('a random search', () => {
  const DEFECTS: readonly Defect[] = [
    'prepare fails',
    'crashes before its socket',
    'crashes while soaking',
    'restart fails',
    'restart does nothing',
    'previous cannot start',
  ];
  const WEIGHTS = [[1], [1, 1], [1, 1, 1], [1, 1, 1], [1, 1, 1, 1], [2, 1, 1, 3], [1, 1, 1, 1, 1]];
  const EVENTS: readonly Fault[] = [
    ...Object.values(FAULTS),
    (cluster, host) => cluster.abort(host, { keep: cluster.random.chance(1, 3) }),
  ];
  const seeds = seedRange(IS_LONG ? 1000 : 20);

  it.each(seeds)('keeps the invariants with seed %i', async (seed) => {
    const random = new Prng(seed, 1);
    const weights = random.pick(WEIGHTS);
    const cluster = await SimulatedCluster.boot({ seed, weights, lossPercent: random.pick([0, 10, 40]) });
    const { hosts } = cluster;
    if (random.chance(1, 2)) random.pick(hosts).defects.add(random.pick(DEFECTS));
    const notAfter = random.chance(1, 10) ? cluster.now + random.between(0, 3000) : null;
    for (const host of random.sample(hosts, random.chance(1, 20) ? 2 : 1))
      cluster.start({ allowDowntime: hosts.length < 3, notAfter }, host);
    await cluster.runUntil(() => hosts.every(({ disk }) => disk.part !== null));
    for (let left = random.between(1, 4); left > 0; left--) {
      await cluster.runFor(random.between(0, 1500 * hosts.length));
      const host = random.pick(hosts);
      const event = random.pick(EVENTS);
      if (isRecoverable(event, host, hosts)) event(cluster, host);
    }
    // An operator stands in for a broken restart command once the updater has given up.
    cluster.after(60_000, 60_000, () => {
      const broken = hosts.find(({ defects }) => defects.has('restart fails') || defects.has('restart does nothing'));
      if (broken?.disk.journal?.state === 'reverting') broken.killNode();
    });
    const outcome = await cluster.settle();
    expect(hosts.map(({ disk }) => disk.part?.end?.outcome)).toEqual(hosts.map(() => outcome));
  });
});
