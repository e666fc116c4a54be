import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { inWorld } from './world.ts';

const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

/** Such an epoch ends by everybody's word, and a machine that burned down says nothing. */
it.each(['crdt'])('%s: a member that died while the epoch ended is removed, and the others go on', async (id) => {
  const nodes = ['a', 'b', 'c'];
  await inWorld({ mechanisms: [id], nodes }, async (world) => {
    const node = (name: NodeId) => world.node(name);
    await node('a').propose({ key: 'color', value: 'blue' });
    let isReady = false;
    world.onBoundary = (who, what) => {
      if (who !== 'c') return;
      if (isReady && what === 'before a flush') world.kill('c');
      isReady ||= what === 'tells a';
    };
    const again = { mechanism: id };
    await expect(node('a').migration.start(again, { timeoutMs: 1_000 })).rejects.toMatchObject({ code: 'HS-2017' });
    await expect(node('b').propose({ key: 'color', value: 'red' }, { timeoutMs: 100 })).rejects.toThrow();

    const asked = performance.now();
    await expect(node('a').migration.start(again)).rejects.toMatchObject({ code: 'HS-2053' }); // c would still be a member
    const smaller = { ...again, members: node('a').epoch.members.filter((member) => member.id !== 'c') };
    await expect(node('a').migration.start(smaller)).rejects.toMatchObject({ code: 'HS-2055' }); // what only c had heard of
    await node('a').migration.start(smaller, { allowWeaker: true });
    expect(await world.notifier.until(() => node('b').epoch.number === 2, 5_000)).toBe(true);
    expect(performance.now() - asked, 'nobody waits for the dead').toBeLessThan(5_000);
    expect(text((await node('b').read('color')).values[0])).toBe('blue');
    await node('b').propose({ key: 'color', value: 'red' });
  });
});
