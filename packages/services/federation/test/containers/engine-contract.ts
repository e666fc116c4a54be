/** @file The cases that must hold on both the stand-in and a real engine. They keep the stand-in faithful. */
import { expect } from 'vitest';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { failure, type Rig } from './handover-rig.ts';

export const CONTRACT: Readonly<Record<string, (rig: Rig, registry: string) => Promise<void>>> = {
  async 'concurrent creations of a volume all see the labels of one winner'({ engine, environment }) {
    const claims = ['a', 'b', 'c', 'd'].map((node) => engine.createVolume(`${environment}-race`, { node }));
    const winners = (await Promise.all(claims)).map(({ labels }) => labels['node']);
    expect(winners).toEqual(Array.from({ length: 4 }, () => expect.stringMatching(/^[a-d]$/)));
    expect(new Set(winners).size).toBe(1);
  },

  async 'repeated calls succeed, and a taken name is refused'(rig) {
    const { engine, environment } = rig;
    const { id, name } = await rig.run(`${environment}-one`, {});
    expect(await engine.start(id)).toBeNull();
    await expect(engine.create(name, { Image: rig.image })).rejects.toMatchObject(failure('HS-2542', /already in use/));
    for (let round = 0; round < 2; round++) await engine.stop(id, 0);
    expect(await engine.inspect(name)).toMatchObject({ id, state: 'exited' });
    for (let round = 0; round < 2; round++) await engine.remove(id);
    await engine.removeVolume(`${environment}-absent`);
    expect(await engine.inspect(id)).toBeNull();
    expect(await engine.start(id)).toMatch(/No such container/);
  },

  async 'a request with only an image creates a labelled container, and the next one replaces it'(rig) {
    const { handover, lead } = await rig.agent('a');
    await lead(3);
    const first = await handover.deploy({ image: rig.image });
    expect(first).toMatchObject({ name: 'app', container: `${rig.environment}-app`, replaced: null, pulled: false });
    expect((await rig.engine.inspect(first.container))!.labels).toMatchObject({
      [LABELS.environment]: rig.environment,
      [LABELS.name]: 'app',
      [LABELS.node]: 'a',
      [LABELS.token]: '3',
    });
    const second = await handover.deploy({
      image: rig.image,
      command: ['/bin/sleep', '500'],
      env: { MODE: 'a b; $c' },
    });
    expect(second.replaced).toBe(first.containerId);
    expect(await rig.engine.inspect(first.container)).toMatchObject({ id: second.containerId });
    expect([await rig.states(), await rig.records()]).toEqual([{ app: 'running' }, ['fence 3']]);
  },

  async 'an image is pulled when it is missing, and a failed pull changes nothing'(rig, registry) {
    const { handover, lead } = await rig.agent('a');
    await lead(1);
    const image = `${registry}/team/web`;
    await expect(handover.deploy({ image, pull: 'never' })).rejects.toMatchObject(failure('HS-2548', /lacks/));
    expect(await handover.deploy({ image })).toMatchObject({ pulled: true });
    expect(await handover.deploy({ image })).toMatchObject({ pulled: false });
    const { containerId, pulled } = await handover.deploy({ image, pull: 'always' });
    expect(pulled).toBe(true);
    for (const [name, reason] of [
      ['missing', /manifest unknown/],
      ['truncated', /unknown blob/],
    ] as const)
      await expect(handover.deploy({ image: `${registry}/${name}:1`, name: 'web' })).rejects.toMatchObject(
        failure('HS-2548', reason),
      );
    expect(await rig.engine.inspect(containerId)).toMatchObject({ state: 'running' });
  },

  async 'the previous container returns if the new one cannot start or exits'(rig) {
    const first = await rig.agent('a');
    await first.lead(1);
    const { containerId, container } = await first.handover.deploy({ image: rig.image });
    const { handover, lead } = await rig.agent('b', { startupMs: 20_000 });
    await lead(2);
    for (const [program, reason] of [
      ['/missing', /no such file.*kept and is running/],
      ['/bin/false', /exited.*kept and is running/],
    ] as const) {
      await expect(handover.deploy({ image: rig.image, command: [program] })).rejects.toMatchObject(
        failure('HS-2549', reason),
      );
      expect(await rig.engine.inspect(container)).toMatchObject({ id: containerId });
      expect([await rig.states(), await rig.records()]).toEqual([{ app: 'running' }, ['fence 2']]);
    }
    await expect(handover.deploy({ image: rig.image, name: 'new', command: ['/bin/false'] })).rejects.toMatchObject(
      failure('HS-2549', /Nothing was deployed/),
    );
    expect(await rig.states()).toEqual({ app: 'running' });
  },

  async 'a new leader adopts released containers without restarting them'(rig) {
    const [a, b] = [await rig.agent('a'), await rig.agent('b')];
    await a.lead(1);
    const { container } = await a.handover.deploy({ image: rig.image });
    const manual = await rig.run(`manual-${rig.environment}`, { [LABELS.environment]: rig.environment });
    const before = await rig.engine.inspect(container);
    a.role.setLeader('b');
    await a.logged('Released the containers, which keep running.');
    await b.lead(2);
    expect([a, b].map(({ handover }) => handover.status().containers)).toEqual([[], [container, manual.name]]);
    expect([await rig.engine.inspect(container), await rig.engine.inspect(manual.id)]).toEqual([before, manual]);
  },

  async 'a stale token is refused, also for an agent that has just started'(rig) {
    const [a, b] = [await rig.agent('a'), await rig.agent('b')];
    await a.lead(9);
    await b.lead(10);
    await b.handover.close();
    const [restarted, duplicate] = [await rig.agent('a'), await rig.agent('c')];
    restarted.promote(9);
    duplicate.promote(10);
    for (const { handover } of [a, restarted, duplicate])
      await expect(handover.deploy({ image: rig.image })).rejects.toMatchObject(
        failure('HS-2544', /hypersync-fence-\w+-10 .* "b"/),
      );
    expect([await rig.states(), await rig.records()]).toEqual([{}, ['fence 10']]);
    await (await rig.agent('b')).lead(10);
  },

  async 'a drain stops the containers, and the next leader starts only those'(rig) {
    const [a, b] = [await rig.agent('a', { onDemotion: 'drain' }), await rig.agent('b')];
    await a.lead(1);
    await a.handover.deploy({ image: rig.image });
    await rig.engine.stop((await a.handover.deploy({ image: rig.image, name: 'idle' })).containerId, 0);
    a.role.setLeader(null);
    await a.handover.close();
    expect(await rig.states()).toEqual({ app: 'exited', idle: 'exited' });
    await b.lead(2);
    expect([await rig.states(), await rig.records()]).toEqual([{ app: 'running', idle: 'exited' }, ['fence 2']]);
  },

  async 'a drain is undone after the volumes were pruned, and a container that was stopped by hand stays so'(rig) {
    const { engine, environment } = rig;
    await rig.runApp({ RestartPolicy: { Name: 'always' } });
    await engine.stop((await rig.run(`${environment}-idle`, { [LABELS.environment]: environment })).id, 0);
    const a = await rig.leader('a', 1, { onDemotion: 'drain' });
    a.role.setLeader(null);
    await a.handover.close();
    expect(await rig.states()).toEqual({ app: 'exited', idle: 'exited' });
    for (const { name } of await engine.volumes({ [LABELS.environment]: environment })) await engine.removeVolume(name);
    await rig.leader('b', 2);
    expect(await rig.states()).toEqual({ app: 'running', idle: 'exited' });
    expect((await rig.app()).host.RestartPolicy).toMatchObject({ Name: 'always' });
    expect(await engine.containers({ [LABELS.recordOf]: environment })).toEqual([]);
  },

  async 'a drain leaves the containers that a newer leader has adopted'(rig) {
    const [a, b] = [await rig.agent('a', { onDemotion: 'drain' }), await rig.agent('b')];
    await a.lead(1);
    const { container } = await a.handover.deploy({ image: rig.image });
    const before = await rig.engine.inspect(container);
    await b.lead(2);
    a.role.setLeader('b');
    await a.logged('Left the containers to a newer leader.');
    expect([await rig.engine.inspect(container), await rig.records()]).toEqual([before, ['fence 2']]);
  },

  async 'containers of other environments and unlabelled ones are never touched'(rig) {
    const others = [
      await rig.run(`${rig.environment}-app`, {}),
      await rig.run(`${rig.environment}-db`, { [LABELS.environment]: `${rig.environment}2`, [LABELS.name]: 'db' }),
    ];
    const { handover, role, lead } = await rig.agent('a', { onDemotion: 'drain' });
    await lead(1);
    expect(handover.status().containers).toEqual([]);
    for (const name of ['app', 'db'])
      await expect(handover.deploy({ image: rig.image, name })).rejects.toMatchObject(failure('HS-2545'));
    role.setLeader(null);
    await handover.close();
    expect(await Promise.all(others.map(({ id }) => rig.engine.inspect(id)))).toEqual(others);
  },

  async 'concurrent deploys of one name run in order'(rig) {
    const { handover, lead } = await rig.agent('a');
    await lead(1);
    const results = await Promise.all([1, 2, 3].map(() => handover.deploy({ image: rig.image })));
    expect(results.map(({ replaced }) => replaced)).toEqual([null, results[0]!.containerId, results[1]!.containerId]);
    expect(await rig.states()).toEqual({ app: 'running' });
  },
};
