import { expect, it } from 'vitest';
import { eventually } from '../../world/member.ts';
import { inServedCluster } from '../../world/served-cluster.ts';

/** About 2 Mbit/s. */
const SLOW_BYTES_PER_MS = 250;

it('a cluster adds a fourth member once that runs, and removes one', () =>
  inServedCluster({ mechanisms: ['raft'], joiners: ['n4'] }, async (cluster) => {
    const [first, newcomer] = [cluster.member('n1'), cluster.member('n4')];
    await first.client.kv.put('color', 'blue');
    const add = cluster.addCommand('n4');
    await expect(first.cli(...add)).rejects.toThrow(/new members do not answer: n4\. Start each/);
    await newcomer.start();
    expect(await first.cli(...add)).toMatchObject({ kind: 'migrated', epoch: 2 });
    expect(await first.cli('members', 'remove', 'n2')).toMatchObject({ epoch: 3 });
    expect(await newcomer.rest('GET', '/v1/values/color')).toMatchObject({ values: ['blue'] });
    expect(await first.cli('members')).toMatchObject({ members: [{ id: 'n1' }, { id: 'n3' }, { id: 'n4' }] });
  }));

it('a single member serves while a second fetches its state, which survives a cancellation and a restart', () =>
  inServedCluster({ mechanisms: ['raft'], nodes: ['n1'], joiners: ['n2'] }, async (cluster) => {
    const [first, joiner] = cluster.members;
    for (let i = 0; i < 30; i++) await first.client.kv.put(`k${i}`, 'x'.repeat(100_000));
    cluster.world.throttle('n2', SLOW_BYTES_PER_MS);
    await joiner.start();
    const add = cluster.addCommand('n2');
    const cancelled = first.run(...add);
    await eventually(async () =>
      expect((await first.rest('GET', '/v1/cluster/migration')).joining[0].bytes).toBeGreaterThan(0),
    );
    await first.client.kv.put('color', 'blue');
    await first.rest('POST', '/v1/cluster/migration/cancel');
    expect((await cancelled).stderr).toContain('HS-2057');

    await joiner.kill();
    await joiner.start();
    expect(await first.run(...add)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('Node "n2" is fetching the state: '),
    });
    await joiner.untilConnected();
    expect(await joiner.rest('GET', '/v1/values/color')).toMatchObject({ values: ['blue'] });
  }));
