import { expect, it } from 'vitest';
import { inWorld } from './migration/world.ts';

it('a node that is stopped in order has left, for its peers, and is not suspected', async () => {
  const nodes = ['a', 'b', 'c', 'd'];
  await inWorld({ mechanisms: ['gossip'], nodes }, async (world) => {
    await world.node('a').propose('v');
    await world.node('d').stop();
    await world.simulation.pass(5_000); // longer than a suspicion takes
    for (const id of ['a', 'b', 'c'])
      expect((await world.node(id).status()).detail).toMatchObject({ alive: 3, left: 1, suspect: 0, dead: 0 });
  });
});
