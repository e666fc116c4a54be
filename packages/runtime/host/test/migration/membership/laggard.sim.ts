import { expect, it } from 'vitest';
import { inWorld } from '../../../../../../test/world/world.ts';

const DECISIONS = 500;

/** More decisions than fit into one response, with signatures that take longer to verify than a peer's timeout. */
it.each(['raft', 'pbft'])('%s: a member that missed hundreds of decisions catches up under load', async (id) => {
  const nodes = ['a', 'b', 'c', 'd'];
  await inWorld({ mechanisms: [id], nodes }, async (world) => {
    world.kill('c');
    let next = 0;
    const write = async (until: () => boolean): Promise<void> => {
      while (!until()) {
        const node = world.node(['a', 'b', 'd'][next++ % 3]!);
        await node.propose({ key: `k${next}`, value: 'v' }, { timeoutMs: 30_000 });
      }
    };
    await Promise.all(Array.from({ length: 8 }, () => write(() => next >= DECISIONS)));
    const wanted = world.node('a').member.state.applied;
    await world.restart('c');
    let over = false;
    const load = write(() => over);
    const { state } = world.node('c').member;
    expect(await world.notifier.until(() => state.applied >= wanted, 30_000)).toBe(true);
    over = true;
    await load;
  });
});
