import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, type TestContext } from 'vitest';
import { IS_LONG } from '../../../../../test/strict.ts';
import { CONTRACT } from './engine-contract.ts';
import { EngineProxy } from './engine-proxy.ts';
import { FAULTS, PREVIOUS_CONTAINERS, strikeAt } from './fault-cases.ts';
import { eventually, Rig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import { missingForEngine, RealEngine, serveRegistry } from './real-engine.ts';
import { REBUILD_CASES } from './rebuild-cases.ts';
import { SETTINGS_CASES } from './settings-cases.ts';
import { leave, TWO_HOST_CASES } from './two-host-cases.ts';

const missing = missingForEngine();
const cleanup = new AsyncDisposableStack();
let connected: RealEngine;
let isolated: RealEngine;
let registry: string;

beforeAll(async () => {
  if (missing !== null) return;
  connected = cleanup.use(new RealEngine('shared'));
  isolated = cleanup.use(new RealEngine('own'));
  registry = await serveRegistry(connected.layer, cleanup);
  const prepare = async (real: RealEngine): Promise<void> => {
    await real.start();
    await real.importImage(`${registry}/app:1`);
    await real.importImage(`${registry}/app:data`, 'VOLUME /data');
  };
  await Promise.all([connected, isolated].map(prepare));
});
// In strict mode, a skipped test fails the run.
beforeEach(({ skip }) => skip(missing !== null, missing ?? ''));
afterAll(() => cleanup.disposeAsync());

async function openRig(
  { onTestFailed, onTestFinished }: TestContext,
  real: RealEngine,
  tag = '1',
  environment?: string,
): Promise<Rig> {
  onTestFailed(() => console.error(real.log()));
  const rig = await Rig.open(real.host, `${registry}/app:${tag}`, environment);
  onTestFinished(() => rig.close());
  return rig;
}

/** The long run strikes at every change. Change 4 stops the previous container, 5 starts the new one, and 6 commits. */
const STRIKES = Object.entries(FAULTS).flatMap(([name, fault]) =>
  PREVIOUS_CONTAINERS.flatMap((previous) => {
    const all = Array.from({ length: previous.changes }, (_, index) => index);
    const sample = name.startsWith('SIGKILL') ? [4, 5, 6, 7] : [5];
    const indexes = IS_LONG ? all : sample;
    return indexes.map((index) => ({ name, fault, previous, index }));
  }),
);

describe('on real Docker engines', { concurrent: true }, () => {
  it.for(STRIKES)(
    'a container with $previous.kind runs after $name at change $index',
    async ({ fault, previous, index }, context) => {
      expect(await strikeAt(await openRig(context, connected, 'data'), fault, previous, index)).toBe(true);
    },
  );

  it.for(Object.entries(CONTRACT))('%s', async ([, check], context) =>
    check(await openRig(context, connected), registry),
  );

  it.for(Object.entries({ ...SETTINGS_CASES, ...REBUILD_CASES }))('%s', async ([, check], context) =>
    check(await openRig(context, isolated), isolated),
  );

  it.for(Object.entries(TWO_HOST_CASES))('%s', async ([, check], context) => {
    const one = await openRig(context, connected);
    await check(one, await openRig(context, isolated, '1', one.environment), new MemoryStore());
  });

  it('a new leader pulls the recorded image by its digest, even if its tag names another', async (context) => {
    const rig = await openRig(context, connected);
    const deployments = new MemoryStore();
    const image = `${registry}/pinned/app:latest`;
    const a = await rig.leader('a', 1, { deployments });
    await a.handover.deploy({ image });
    await leave(a);
    const { id, imageId } = await rig.app();
    await rig.engine.remove(id);
    await connected.docker('rmi', image);
    await connected.docker('tag', rig.image, image);
    await rig.leader('b', 2, { deployments });
    expect(await rig.app()).toMatchObject({ state: 'running', imageId });
  });
});

it('after the death of the engine, interrupted deploys recover and drained containers stay stopped', async (context) => {
  await isolated.clear();
  const drained = await openRig(context, isolated);
  const drainer = await drained.leader('a', 1, { onDemotion: 'drain' });
  await drainer.handover.deploy({ image: drained.image, restart: 'on-failure' });
  await leave(drainer);

  // Each deploy has got to another call when the engine dies.
  const killed = Promise.withResolvers<'refuse'>();
  const scenes = PREVIOUS_CONTAINERS.flatMap(({ host, kind }) =>
    [/\/stop\?/, /\/start$/, /^DELETE .*containers/, /\/rename\?/].map(async (step) => {
      const rig = await openRig(context, isolated, 'data');
      const proxy = cleanup.use(new EngineProxy(rig.host));
      const file = join((await rig.runApp(host)).mounts[0]!.Source, 'table');
      writeFileSync(file, 'orders');
      const { handover } = await rig.leader('a', 1, { engine: proxy.address, checkMs: 1000 });
      const arrived = Promise.withResolvers<void>();
      proxy.intercept = (call) => {
        if (!step.test(call)) return 'forward';
        proxy.intercept = () => 'forward';
        arrived.resolve();
        return killed.promise;
      };
      await Promise.race([arrived.promise, handover.deploy({ image: rig.image })]);
      return { rig, title: `${kind} at ${step.source}` };
    }),
  );
  const interrupted = await Promise.all(scenes);
  await isolated.kill();
  killed.resolve('refuse');
  await isolated.start();

  for (const { rig, title } of interrupted) {
    await eventually(async () =>
      expect([await rig.states(), await rig.records()], title).toEqual([{ app: 'running' }, ['fence 1']]),
    );
    expect.soft(await isolated.docker('exec', rig.appName, 'cat', '/data/table').catch(String), title).toBe('orders');
  }
  expect(await drained.states()).toEqual({ app: 'exited' });
  await drained.leader('a', 2);
  expect(await drained.app()).toMatchObject({ state: 'running', host: { RestartPolicy: { Name: 'on-failure' } } });
});
