import type { NodeId } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { inWorld } from '../../../../../../test/world/world.ts';

const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);

/** Such an epoch ends only when every member has reported, which a lost member never does. */
it.each(['crdt'])('%s: a member that crashed while an old epoch was being sealed can be removed', async (id) => {
  const nodes = ['a', 'b', 'c'];
  await inWorld({ mechanisms: [id], nodes, featureVersion: 3 }, async (world) => {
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
    // c would still be a member.
    await expect(node('a').migration.start(again)).rejects.toMatchObject({ code: 'HS-2053' });
    const smaller = { ...again, members: node('a').epoch.members.filter((member) => member.id !== 'c') };
    // Writes known only to c would be lost.
    await expect(node('a').migration.start(smaller)).rejects.toMatchObject({ code: 'HS-2055' });
    const untyped = { allowWeaker: 'false' as never };
    await expect(node('a').migration.start(smaller, untyped)).rejects.toMatchObject({ code: 'HS-2406' });
    await node('a').migration.start(smaller, { allowWeaker: true });
    expect(await world.notifier.until(() => node('b').epoch.number === 2, 5_000)).toBe(true);
    expect(performance.now() - asked, 'the migration must not wait for the crashed member').toBeLessThan(5_000);
    expect(text((await node('b').read('color')).values[0])).toBe('blue');
    await node('b').propose({ key: 'color', value: 'red' });
  });
});
