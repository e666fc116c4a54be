// @module-tag slow
/** @file Handover when the role changes or the engine fails at the worst moment. */
import { describe, expect, it } from 'vitest';
import { LIMITS } from '@hypersync/base';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { NotLeaderError } from '../../src/role/not-leader-error.ts';
import { eventually, IMAGE, standInRig } from './handover-rig.ts';
import type { StandInEngine } from '../stand-in-engine.ts';

/** Holds the next request that matches, until `release` is called. */
function hold(standIn: StandInEngine, pattern: RegExp): { arrived: Promise<void>; release: () => void } {
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  standIn.intercept = (request) => {
    if (!pattern.test(request)) return;
    standIn.intercept = () => {};
    arrived.resolve();
    return released.promise;
  };
  return { arrived: arrived.promise, release: released.resolve };
}

describe('an interrupted deploy', () => {
  it('starts no new container after a demotion, and a resignation waits for the rollback', async () => {
    const { rig, standIn } = await standInRig();
    const { id } = await rig.runApp();
    const a = await rig.leader('a', 1);
    const stop = hold(standIn, /\/stop$/);
    const deploying = a.handover.deploy({ image: IMAGE }).catch((error: unknown) => error);
    await stop.arrived;
    standIn.calls.length = 0;
    a.role.setLeader(null, { reason: 'resigned' });
    stop.release();
    await a.role.settled();
    expect(standIn.calls.map(({ action }) => action)).toEqual(['stop', 'remove', 'start', 'remove-volume']);
    expect([...standIn.containers.values()]).toMatchObject([{ id, state: 'running' }]);
    expect(await deploying).toBeInstanceOf(NotLeaderError);
  });

  it.for([/\/start$/, /^DELETE \/containers/])(
    'survives a delayed commit that crosses a rollback at %s',
    async (step) => {
      const { rig, standIn } = await standInRig();
      await rig.runApp();
      const a = await rig.leader('a', 1);
      const commit = hold(standIn, /^DELETE \/containers/);
      const deploying = a.handover.deploy({ image: IMAGE }).catch((error: unknown) => error);
      await commit.arrived;
      const rollback = hold(standIn, step);
      const adopting = rig.leader('b', 2);
      await rollback.arrived;
      commit.release();
      await deploying;
      rollback.release();
      await adopting;
      expect(await rig.states()).toEqual({ app: 'running' });
    },
  );

  it('is completed by an orderly stop, which refuses the deploys that have not begun', async () => {
    const { rig, standIn } = await standInRig();
    await rig.runApp();
    const { handover } = await rig.leader('a', 1);
    const deploy = (image: string) => handover.deploy({ image }).catch((error: unknown) => error);
    const pull = hold(standIn, /^POST \/images/);
    const pulling = deploy('slow');
    await pull.arrived;
    const stop = hold(standIn, /\/stop$/);
    const swapping = deploy(IMAGE);
    const queued = deploy(IMAGE);
    await stop.arrived;
    const finishing = handover.finishDeploys();
    stop.release();
    await finishing;
    expect(await rig.states()).toEqual({ app: 'running' });
    expect(await swapping).toMatchObject({ status: 'deployed' });
    for (const refused of [pulling, queued, deploy(IMAGE)]) expect(await refused).toMatchObject({ code: 'HS-2543' });
  });

  it('of version 0.2.0 is rolled back by a witness, but a drain of that version is not undone', async () => {
    const { rig, standIn } = await standInRig();
    const labels = { [LABELS.environment]: rig.environment, [LABELS.node]: 'a', [LABELS.token]: '1' };
    standIn.volumes.set(`hypersync-fence-${rig.environment}-1`, { ...labels, [LABELS.record]: 'fence' });
    for (const name of [rig.appName, `${rig.environment}-drained`]) {
      const { id, startedAt } = await rig.run(name, labels);
      await rig.engine.stop(id, 0);
      standIn.volumes.set(`hypersync-stop-${id}-1`, {
        ...labels,
        [LABELS.record]: 'stop',
        'hypersync.federation.container': id,
        'hypersync.federation.container-name': name,
        'hypersync.federation.started-at': startedAt,
      });
    }
    await rig.run(`${rig.appName}.next-1`, { ...labels, [LABELS.name]: 'app' });
    await (await rig.agent('a')).handover.close();
    expect(await rig.states()).toEqual({ app: 'running', drained: 'exited' });
  });

  it('checks the fencing token before each call, and a new leader waits for a stop in progress', async () => {
    const { rig, standIn } = await standInRig();
    const [a, b] = [await rig.agent('a'), await rig.agent('b')];
    await a.lead(1);
    const { containerId } = await a.handover.deploy({ image: IMAGE });
    const stop = hold(standIn, /\/stop$/);
    const deploying = a.handover.deploy({ image: IMAGE }).catch((error: unknown) => error);
    await stop.arrived;
    const adopting = b.lead(2);
    await b.logged('Rolled back an interrupted deploy.');
    stop.release();
    expect(await deploying).toMatchObject({ code: 'HS-2544' });
    await adopting;
    expect([...standIn.containers.values()]).toMatchObject([{ id: containerId, state: 'running', starts: 2 }]);
  });

  it('does not continue under a later leadership of the same agent', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a');
    await a.lead(1);
    const lookup = hold(standIn, /^GET \/images/);
    const deploying = a.handover.deploy({ image: IMAGE });
    await lookup.arrived;
    a.role.setLeader(null);
    await a.lead(1);
    lookup.release();
    await expect(deploying).rejects.toBeInstanceOf(NotLeaderError);
    expect(standIn.containers.size).toBe(0);
  });

  it('abandons a pull when the leadership ends', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a');
    await a.lead(1);
    const pull = hold(standIn, /^POST \/images/);
    const deploying = a.handover.deploy({ image: 'other' });
    await pull.arrived;
    a.role.setLeader(null);
    await expect(deploying).rejects.toBeInstanceOf(NotLeaderError);
  });
});

describe('a deploy', () => {
  it.for(['healthy', 'unhealthy'] as const)('waits for the health check to report %s', async (verdict) => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a');
    await a.lead(1);
    const reports = ['starting', verdict] as ('starting' | typeof verdict)[];
    standIn.intercept = (request) => {
      const container = standIn.containers.get(/^GET \/containers\/(\w+)\/json/.exec(request)?.[1] ?? '');
      if (container !== undefined) container.health = reports.shift() ?? verdict;
    };
    const outcome = await a.handover.deploy({ image: IMAGE }).catch((error: unknown) => error);
    expect(reports).toEqual([]);
    expect(outcome).toMatchObject(verdict === 'healthy' ? { status: 'deployed' } : { code: 'HS-2549' });
  });

  it('says so if the previous container cannot start again, and can be repeated', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a');
    await a.lead(1);
    const { containerId } = await a.handover.deploy({ image: IMAGE });
    standIn.intercept = (request) =>
      request.endsWith(`${containerId}/start`) ? [500, { message: 'no memory' }] : undefined;
    await expect(a.handover.deploy({ image: IMAGE, command: ['/missing'] })).rejects.toThrow(/kept and is exited/);
    expect(await a.handover.deploy({ image: IMAGE })).toMatchObject({ replaced: containerId });
  });

  it('is refused when too many are pending, while other names proceed', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a');
    await a.lead(1);
    const pull = hold(standIn, /^POST \/images/);
    const slow = () => a.handover.deploy({ image: 'slow' }).catch(() => {});
    const pending = Array.from({ length: LIMITS.deploysPending - 1 }, slow);
    await pull.arrived;
    expect(await a.handover.deploy({ image: IMAGE })).toMatchObject({ status: 'deployed' });
    pending.push(slow());
    await expect(a.handover.deploy({ image: IMAGE })).rejects.toMatchObject({ code: 'HS-2305' });
    a.role.setLeader(null);
    await Promise.all(pending);
  });
});

describe('a deploy during which the agent was killed', () => {
  it.for([
    ['the pull', /^POST \/images\/create/, 'failed'],
    ['the start', /\/start$/, 'failed'],
    ['the rename that follows the commit', /\/rename$/, 'deployed'],
  ] as const)('at %s is listed once after the restart', async ([, call, outcome]) => {
    const { rig, standIn } = await standInRig();
    await rig.runApp();
    const killed = await rig.leader('a', 1);
    // An agent whose call is never answered does as little as a dead one.
    const frozen = hold(standIn, call);
    const deploying = killed.handover.deploy({ image: 'local/app:2' }).catch((error: unknown) => error);
    await frozen.arrived;
    const { handover } = await rig.leader('a', 2, { checkMs: 20 });
    await eventually(() => expect([...standIn.volumes.keys()].join()).not.toContain('hypersync-deploy-'));
    const listed = { node: 'a', fencingToken: 1, name: 'app', image: 'local/app:2', outcome };
    expect(handover.workload().deploys).toMatchObject([listed]);
    frozen.release();
    await deploying;
  });
});

describe('a drain', () => {
  it('is refused if a newer leader claims the engine just before the stop is recorded', async () => {
    const { rig, standIn } = await standInRig();
    const [a, b] = [await rig.agent('a', { onDemotion: 'drain' }), await rig.agent('b')];
    await a.lead(1);
    await a.handover.deploy({ image: IMAGE });
    const record = hold(standIn, /^POST \/volumes/);
    a.role.setLeader(null);
    await record.arrived;
    await b.lead(2);
    record.release();
    await a.logged('Left the containers to a newer leader.');
    expect(standIn.calls.filter(({ action }) => action === 'stop')).toEqual([]);
    expect(await rig.records()).toEqual(['fence 2']);
  });

  it('that has sent its stop ends before the newer leader adopts the container', async () => {
    const { rig, standIn } = await standInRig();
    const [a, b] = [await rig.agent('a', { onDemotion: 'drain' }), await rig.agent('b')];
    await a.lead(1);
    const { containerId } = await a.handover.deploy({ image: IMAGE });
    const stop = hold(standIn, /\/stop$/);
    a.role.setLeader(null);
    await stop.arrived;
    let polls = 0;
    standIn.intercept = (request) => {
      if (request.includes(`${containerId}/json`) && ++polls === 3) stop.release();
    };
    await b.lead(2);
    expect(standIn.find(containerId)).toMatchObject({ state: 'running', starts: 2 });
  });

  it('stops a container whose image is gone', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.leader('a', 1, { onDemotion: 'drain' });
    await a.handover.deploy({ image: IMAGE });
    standIn.images.clear();
    a.role.setLeader(null);
    await a.handover.close();
    expect(await rig.states()).toEqual({ app: 'exited' });
    expect(a.messages).toContain('Only a volume records this drain, so do not prune volumes.');
  });

  it('waits for its delay, also when the agent closes', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a', { onDemotion: 'drain', drainMs: 300 });
    await a.lead(1);
    await a.handover.deploy({ image: IMAGE });
    const demotedAt = Date.now();
    a.role.setLeader(null);
    await a.handover.close();
    expect(standIn.calls.find(({ action }) => action === 'stop')!.at - demotedAt).toBeGreaterThanOrEqual(299);
  });

  it('is cancelled when the agent leads again', async () => {
    const { rig } = await standInRig();
    const a = await rig.agent('a', { onDemotion: 'drain', drainMs: 60_000 });
    await a.lead(1);
    await a.handover.deploy({ image: IMAGE });
    a.role.setLeader(null);
    await a.logged('Draining the containers.');
    await a.lead(2);
    await a.handover.close();
    expect(await rig.states()).toEqual({ app: 'running' });
  });
});

describe('the fencing token on the engine', () => {
  it('admits one of two agents that claim the same token at once', async () => {
    const { rig, standIn } = await standInRig();
    const [a, b] = [await rig.agent('a'), await rig.agent('b')];
    const claim = hold(standIn, /^POST \/volumes/);
    a.promote(1);
    await claim.arrived;
    await b.lead(1);
    claim.release();
    await a.logged('Container handover failed, and will be retried.');
    expect(a.messages).not.toContain('Adopted the containers.');
  });

  it('admits a lower token once the volume that the error names is removed', async () => {
    const { rig } = await standInRig();
    const earlier = await rig.agent('a');
    await earlier.lead(50);
    await earlier.handover.close();
    const b = await rig.agent('b', { checkMs: 20 });
    b.promote(1);
    await expect(b.handover.deploy({ image: IMAGE })).rejects.toMatchObject({
      details: { volume: `hypersync-fence-${rig.environment}-50` },
    });
    await rig.engine.removeVolume(`hypersync-fence-${rig.environment}-50`);
    await b.logged('Adopted the containers.');
  });

  it('refuses a token that it cannot record because another volume has the name', async () => {
    const { rig, standIn } = await standInRig();
    standIn.volumes.set(`hypersync-fence-${rig.environment}-1`, {});
    const a = await rig.agent('a');
    a.promote(1);
    await expect(a.handover.deploy({ image: IMAGE })).rejects.toMatchObject({ code: 'HS-2544' });
  });

  it('belongs to one environment even if the engine ignores label filters', async () => {
    const { rig, standIn } = await standInRig();
    const other = { [LABELS.environment]: 'other', [LABELS.record]: 'fence', [LABELS.token]: '9' };
    standIn.volumes.set('hypersync-fence-other-9', other);
    standIn.intercept = (request) =>
      request === 'GET /volumes'
        ? [200, { Volumes: [...standIn.volumes].map(([Name, Labels]) => ({ Name, Labels })) }]
        : undefined;
    const a = await rig.agent('a');
    a.promote(1);
    expect(await a.handover.deploy({ image: IMAGE })).toMatchObject({ status: 'deployed' });
  });

  it('is recorded again after it was pruned', async () => {
    const { rig, standIn } = await standInRig();
    await (await rig.agent('a', { checkMs: 20 })).lead(4);
    standIn.volumes.clear();
    await expect.poll(() => rig.records()).toEqual(['fence 4']);
  });
});

describe('the workload', () => {
  it("lists the engine's containers, also on a witness, and the deploys", async () => {
    const { rig } = await standInRig();
    const { handover } = await rig.leader('a', 4);
    await handover.deploy({ image: IMAGE });
    await expect(handover.deploy({ image: 'missing' })).rejects.toThrow(/cannot pull/);
    const containers = [{ name: rig.appName, image: IMAGE, state: 'running' }];
    expect((await rig.agent('b')).handover.workload()).toEqual({ engine: 'available', containers, deploys: [] });
    await handover.remove('app');
    expect(handover.workload()).toMatchObject({
      containers: [],
      deploys: [
        { outcome: 'removed' },
        { outcome: 'failed', code: 'HS-2548' },
        { outcome: 'deployed', fencingToken: 4 },
      ],
    });
  });

  it('reports the engine as unavailable only from the second missed check on', async () => {
    const { rig, standIn } = await standInRig();
    const { handover } = await rig.agent('a', { checkMs: 20 });
    const states: string[] = [];
    standIn.intercept = (request) => {
      if (request !== 'GET /containers/json') return undefined;
      states.push(handover.workload().engine);
      return states.length <= 2 ? [500] : undefined;
    };
    await expect.poll(() => states.slice(0, 4)).toEqual(['available', 'available', 'unavailable', 'available']);
  });

  it('reports an engine that hangs during a pull', async () => {
    const { rig, standIn } = await standInRig();
    const { handover, role } = await rig.leader('a', 1, { checkMs: 100, timeoutMs: 1500 });
    const pull = hold(standIn, /^POST \/images/);
    const deploying = handover.deploy({ image: 'slow' }).catch((error: unknown) => error);
    await Promise.race([pull.arrived, deploying]);
    standIn.intercept = () => new Promise(() => {});
    await expect.poll(() => handover.workload().engine).toBe('unavailable');
    role.setLeader(null);
  });
});

describe('without an engine', () => {
  it('handover is off, says so once, and starts when the engine appears', async () => {
    const { rig, standIn } = await standInRig();
    await standIn.suspend();
    const a = await rig.agent('a', { checkMs: 20 });
    a.promote(1);
    expect(a.handover.status()).toEqual({
      enabled: false,
      reason: expect.stringContaining(standIn.host),
      containers: [],
    });
    await expect(a.handover.deploy({ image: IMAGE })).rejects.toMatchObject({ code: 'HS-2541' });
    await standIn.resume();
    await a.logged('Adopted the containers.');
    expect(a.handover.status().enabled).toBe(true);
    expect(a.messages).toEqual([
      'Container handover is off.',
      'A deploy failed.',
      'Container handover is on.',
      'Adopted the containers.',
    ]);
  });

  it('a deploy that the outage interrupted is rolled back when the engine returns', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a', { checkMs: 20 });
    await a.lead(1);
    const { containerId } = await a.handover.deploy({ image: IMAGE });
    const start = hold(standIn, /\/start$/);
    const deploying = a.handover.deploy({ image: IMAGE }).catch((error: unknown) => error);
    await start.arrived;
    await standIn.suspend();
    expect(await deploying).toMatchObject({ code: 'HS-2541' });
    await expect.poll(() => a.handover.status().enabled).toBe(false);
    await standIn.resume();
    await expect.poll(() => [...standIn.containers.values()]).toMatchObject([{ id: containerId, state: 'running' }]);
  });

  it('a drain takes place when the engine returns', async () => {
    const { rig, standIn } = await standInRig();
    const a = await rig.agent('a', { checkMs: 20, onDemotion: 'drain' });
    await a.lead(1);
    await a.handover.deploy({ image: IMAGE });
    await standIn.suspend();
    a.role.setLeader(null);
    await a.logged('Container handover is off.');
    await standIn.resume();
    await expect.poll(() => rig.states()).toEqual({ app: 'exited' });
  });

  it('handover that is turned off refuses deploys', async () => {
    const a = await (await standInRig()).rig.agent('a', { engine: null });
    a.promote(1);
    await expect(a.handover.deploy({ image: IMAGE })).rejects.toMatchObject({ code: 'HS-2543' });
    expect([a.handover.status().enabled, a.messages]).toEqual([false, ['Container handover is off.']]);
  });
});
