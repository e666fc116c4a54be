import { expect, it } from 'vitest';
import { inWorld } from '../../../../test/world/world.ts';

const nodes = ['a', 'b', 'c', 'd'];

it('reads do not use the log, also after a restart', async () => {
  await inWorld({ mechanisms: ['pbft'], nodes }, async (world) => {
    const readAt = async (id: string) => {
      expect((await world.node(id).read('k')).values).toEqual([new TextEncoder().encode('v')]);
      return (await world.node(id).status()).detail;
    };
    await world.node('a').propose({ key: 'k', value: 'v' });
    await world.simulation.pass(1000);
    expect(await readAt('b')).toMatchObject({ quorumReads: 1, orderedReads: 0 });
    await world.restart('c');
    await world.simulation.pass(1000);
    expect(await readAt('c')).toMatchObject({ quorumReads: 1, orderedReads: 0 });
  });
});

it('a new epoch does not wait for a primary that died in the one before', async () => {
  const config = { viewChangeTimeoutMs: 600_000 };
  await inWorld({ mechanisms: ['pbft'], nodes, config }, async (world) => {
    await world.node('b').propose({ key: 'k', value: '1' });
    world.kill('a');
    await world.node('b').propose({ key: 'k', value: '2' });
    const target = { mechanism: 'pbft', config, store: { historyRevisions: 1000 } };
    await Promise.all(['b', 'c'].map((id) => world.node(id).migration.start(target, {})));
    const { position } = await world.node('b').propose({ key: 'k', value: '3' });
    expect(position.epoch).toBe(2);
  });
});
