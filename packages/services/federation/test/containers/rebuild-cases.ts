/** @file Deploys after a build has taken the tag of a running container's image. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { HandoverOptions } from '../../src/containers/handover.ts';
import { decodeRecord } from '../../src/containers/records/record.ts';
import { EngineProxy } from './engine-proxy.ts';
import { SEALS, failure, type Rig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import type { RealEngine } from './real-engine.ts';
import { dockerRun } from './settings-cases.ts';
import { leave } from './two-host-cases.ts';

/** Hides the images without a tag from the agents, as the containerd image store deletes them. */
function containerdStore(rig: Rig, real: RealEngine) {
  const proxy = new EngineProxy(rig.host);
  proxy.intercept = async (call) => {
    const id = /\/images\/(sha256:\w+)\//.exec(call)?.[1];
    return id === undefined || (await rig.engine.inspectImage(id))?.RepoTags?.length ? 'forward' : 'not-found';
  };
  const image = `${rig.image}-${rig.environment}`;
  return {
    image,
    proxy,
    build: (n: number) => real.importImage(image, `ENV BUILD=${n} SAME=1`, `EXPOSE ${n}`, `CMD ["sleep","60${n}"]`),
    leader: (token: number, options: Partial<HandoverOptions> = {}) =>
      rig.leader('a', token, { engine: proxy.address, ...options }),
    [Symbol.dispose]: () => proxy[Symbol.dispose](),
  };
}

/** Returns the decrypted record of the rig's container, as JSON. */
function recordIn({ records }: MemoryStore, { environment, appName }: Rig): string {
  return JSON.stringify(decodeRecord(records.get(appName)!, { environment, name: appName, seals: SEALS }));
}

async function expectSecondBuild(rig: Rig): Promise<void> {
  const { Env, Cmd, ExposedPorts } = (await rig.app()).config;
  expect([Env, Cmd, ExposedPorts]).toEqual([['MODE=fast', 'BUILD=2', 'SAME=1'], ['sleep', '602'], { '2/tcp': {} }]);
}

export const REBUILD_CASES: Readonly<Record<string, (rig: Rig, real: RealEngine) => Promise<void>>> = {
  async 'a deployed container is recorded and replaced without its image'(rig, real) {
    using store = containerdStore(rig, real);
    const first = await store.leader(1);
    await first.handover.deploy({ image: await store.build(1), env: { MODE: 'fast' } });
    await leave(first);
    await store.build(2);
    const deployments = new MemoryStore();
    const { handover } = await store.leader(2, { deployments });
    expect(recordIn(deployments, rig)).toContain('"Env":["MODE=fast"]');
    await handover.deploy({ image: store.image });
    await expectSecondBuild(rig);
  },

  async "an operator's container keeps its image for a rollback, until it is replaced"(rig, real) {
    using store = containerdStore(rig, real);
    const { imageId } = await dockerRun(rig, real, '--network=none --rm -e MODE=fast', await store.build(1));
    await leave(await store.leader(1));
    const image = await store.build(2);
    const second = await store.leader(2);
    await expect(second.handover.deploy({ image, command: ['/missing'] })).rejects.toMatchObject(failure('HS-2549'));
    expect(await rig.app()).toMatchObject({ state: 'running', imageId });
    await leave(second);

    const deployments = new MemoryStore();
    const third = await store.leader(3, { deployments });
    expect(recordIn(deployments, rig)).toContain(`"image":"${image}"`);
    await third.handover.deploy({ image });
    await expectSecondBuild(rig);
    await third.lead(4);
    expect(await rig.engine.inspectImage(imageId)).toBeNull();
  },

  async 'an adoption waits for the tags that an overlapping pass is updating'(rig, real) {
    using store = containerdStore(rig, real);
    const { imageId } = await dockerRun(rig, real, '--network=none', await store.build(1));
    const agent = await store.leader(1);
    await agent.handover.deploy({ image: await store.build(2) });

    // A new token starts one pass for the demotion and one for the promotion. The second overtakes the first.
    const untagging = Promise.withResolvers<void>();
    let listings = 0;
    store.proxy.intercept = async (call) => {
      if (call.includes('/containers/json') && ++listings === 1) await untagging.promise;
      if (/^DELETE .*\/images\//.test(call)) {
        untagging.resolve();
        await sleep(500);
      }
      return 'forward' as const;
    };
    await agent.lead(2);
    expect(await rig.engine.inspectImage(imageId)).toBeNull();
  },

  async 'a container whose image went before its adoption keeps its settings and data through a drain'(rig, real) {
    using store = containerdStore(rig, real);
    const { mounts } = await dockerRun(rig, real, '--network=none --rm -e MODE=fast -v /data', await store.build(1));
    await store.build(2);
    const deployments = new MemoryStore();
    const first = await store.leader(1, { deployments, onDemotion: 'drain' });
    await first.logged('The image of a container is gone, so some of its defaults may be kept as settings.');
    expect(recordIn(deployments, rig)).toContain('"Env":["MODE=fast","BUILD=1"]');
    await leave(first);
    expect(await rig.states()).toEqual({ app: 'created' });
    await store.leader(2);
    expect(await rig.app()).toMatchObject({ state: 'running', mounts: [{ Name: mounts[0]?.Name }] });
  },
};
