/** @file The cases in which each of two hosts has its own engine. They hold on both the stand-in and a real engine. */
import { expect } from 'vitest';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { eventually, failure, type Rig, type TestAgent } from './handover-rig.ts';
import type { MemoryStore } from './memory-store.ts';

export async function leave({ role, handover }: TestAgent): Promise<void> {
  role.setLeader(null);
  await handover.close();
}

export const TWO_HOST_CASES: Readonly<Record<string, (one: Rig, two: Rig, deployments: MemoryStore) => Promise<void>>> =
  {
    async 'a new leader starts the latest version, and never its own drained one'(one, two, deployments) {
      const options = { deployments, onDemotion: 'drain' } as const;
      const a = await one.leader('a', 1, options);
      const volumes = ['data', 'cache'].map((name) => ({ source: `${one.environment}-${name}`, target: `/${name}` }));
      const request = { image: one.image, env: { A: '1', B: '1' }, volumes, restart: 'on-failure' } as const;
      expect(await a.handover.deploy(request)).toMatchObject({ recorded: true });
      await leave(a);

      const b = await two.leader('b', 2, options);
      expect(await two.app()).toMatchObject({ state: 'running', config: { Env: ['A=1', 'B=1'] }, mounts: [{}, {}] });
      expect(b.messages).toContain('The data in volumes does not move between hosts.');
      await b.handover.deploy({
        image: two.image,
        env: { A: null, B: '2' },
        volumes: [{ source: null, target: '/cache' }],
      });
      await leave(b);

      const { messages } = await one.leader('a', 3, options);
      expect(await one.app()).toMatchObject({
        state: 'running',
        config: { Env: ['B=2'] },
        host: { RestartPolicy: { Name: 'on-failure' } },
        mounts: [{ Name: `${one.environment}-data` }],
      });
      expect(messages).not.toContain('Started a container that an agent had stopped.');
      expect(await one.records()).toEqual(['fence 3']);
    },

    async 'a restored store is repaired from the engine, and downgrades nothing'(one, two, deployments) {
      const a = await one.leader('a', 1, { deployments });
      await a.handover.deploy({ image: one.image, env: { RELEASE: '1' } });
      const backup = new Map(deployments.records);
      const { containerId } = await a.handover.deploy({ image: one.image, env: { RELEASE: '2' } });
      await a.handover.deploy({ image: one.image, name: 'later' });
      await leave(a);
      deployments.records = backup;
      await leave(await one.leader('a', 2, { deployments }));
      expect(await one.app()).toMatchObject({ id: containerId, state: 'running' });
      await two.leader('b', 3, { deployments });
      expect(await two.states()).toEqual({ app: 'running', later: 'running' });
      expect((await two.app()).config.Env).toEqual(['RELEASE=2']);
    },

    async 'adopted containers and those of 0.2.0 move, unless no request could name them'(one, two, deployments) {
      const label = { [LABELS.environment]: one.environment };
      await one.runApp({ ReadonlyRootfs: true });
      await one.run(`${one.environment}-old`, { ...label, [LABELS.name]: 'old', [LABELS.token]: '1' });
      await one.run(`job-${one.environment}`, label);
      await leave(await one.leader('a', 1, { deployments }));
      await two.leader('b', 2, { deployments });
      expect(await two.states()).toEqual({ app: 'running', old: 'running' });
      expect((await two.app()).host).toMatchObject({ ReadonlyRootfs: true });
    },

    async "a privilege comes only from a container that this host's operator created"(one, two, deployments) {
      await one.runApp({ CapAdd: ['CHOWN'] });
      await leave(await one.leader('a', 1, { deployments }));
      const b = await two.leader('b', 2, { deployments, checkMs: 200 });
      expect(b.messages).toContain('Cannot start a container that the environment should run.');
      await expect(b.handover.deploy({ image: two.image })).rejects.toMatchObject(failure('HS-2553', /CapAdd/));
      const Labels = { [LABELS.environment]: two.environment };
      await two.engine.create(two.appName, { Image: two.image, Labels, HostConfig: { CapAdd: ['CHOWN'] } });
      await b.logged('Started a container that the environment should run.');
      expect(await two.app()).toMatchObject({ state: 'running', host: { CapAdd: [expect.stringMatching('CHOWN')] } });
    },

    async 'a removal reaches the other host when that leads, and keeps the volumes'(one, two, deployments) {
      const source = `${one.environment}-data`;
      const a = await one.leader('a', 1, { deployments });
      await a.handover.deploy({ image: one.image, volumes: [{ source, target: '/data' }] });
      await leave(a);
      const b = await two.leader('b', 2, { deployments });
      expect(await b.handover.remove('app')).toMatchObject({ status: 'removed', volumes: [source] });
      await leave(b);
      await one.leader('a', 3, { deployments });
      for (const rig of [one, two]) {
        expect(await rig.states()).toEqual({});
        expect(await rig.engine.inspectVolume(source)).not.toBeNull();
      }
    },

    async "a stop by hand counts on the leader's engine, but not on a witness's"(one, two, deployments) {
      const a = await one.leader('a', 1, { deployments });
      const app = await a.handover.deploy({ image: one.image });
      const idle = await a.handover.deploy({ image: one.image, name: 'idle' });
      await one.engine.stop(idle.containerId, 0);
      expect(await one.engine.inspect(idle.containerId)).toMatchObject({ state: 'exited', isInterrupted: false });
      await a.lead(2);
      await leave(a);
      await leave(await two.leader('b', 3, { deployments }));
      expect(await two.states()).toEqual({ app: 'running' });
      await one.engine.stop(app.containerId, 0);
      await one.leader('a', 4, { deployments });
      expect(await one.states()).toEqual({ app: 'running', idle: 'exited' });
    },

    async 'an agent that restarts as a witness drains, and a container with --rm survives that'(one) {
      await one.runApp({ AutoRemove: true });
      await (await one.leader('a', 1, { onDemotion: 'drain' })).handover.close();
      const other = await one.agent('c', { onDemotion: 'drain' });
      other.role.setLeader('b');
      await other.handover.close();
      await (await one.agent('a', { onDemotion: 'drain' })).handover.close();
      expect(await one.states()).toEqual({ app: 'running' });

      const restarted = await one.agent('a', { onDemotion: 'drain', checkMs: 100 });
      restarted.role.setLeader('b');
      await eventually(async () => expect(await one.states()).toEqual({ app: 'created' }));
      await restarted.lead(3);
      expect([await one.states(), await one.records()]).toEqual([{ app: 'running' }, ['fence 3']]);
    },
  };
