import { expect, it } from 'vitest';
import { inWorld } from '../../../../../test/world/world.ts';

it.for([
  ['quorum', 'snapshot save FILE --local'],
  ['pbft', 'snapshot save FILE --local'],
  ['crdt', 'members remove'],
  ['gossip', 'members remove'],
  ['merkle-tree', 'members remove'],
  ['vector-clock', 'members remove'],
] as const)('%s: a refused recovery advises %s, which needs no quorum', async ([mechanism, command]) => {
  await inWorld({ mechanisms: [mechanism], nodes: ['a', 'b', 'c', 'd'] }, async (world) => {
    world.kill('a');
    await expect(world.recover('a')).rejects.toMatchObject({ code: 'HS-2053', hint: expect.stringContaining(command) });
  });
});
