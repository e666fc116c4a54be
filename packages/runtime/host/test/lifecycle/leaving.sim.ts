import { expect, it } from 'vitest';
import { inWorld } from '../../../../../test/world/world.ts';

it('peers see a gracefully stopped node as having left, not as suspected', async () => {
  const nodes = ['a', 'b', 'c', 'd'];
  await inWorld({ mechanisms: ['gossip'], nodes }, async (world) => {
    await world.node('a').propose('v');
    await world.node('d').stop();
    await world.simulation.pass(5_000); // longer than the suspicion timeout
    for (const id of ['a', 'b', 'c'])
      expect((await world.node(id).status()).detail).toMatchObject({ alive: 3, left: 1, suspect: 0, dead: 0 });
  });
});
