import { fromUtf8 } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { withNodes } from '../simulated-nodes.ts';

describe("exporting a running member's state", () => {
  it.each(['crdt', 'merkle-tree', 'vector-clock'])('works under %s', (mechanism) =>
    withNodes({ mechanism, size: 3 }, async ({ nodes }) => {
      const [first, second] = nodes;
      await first.propose({ key: 'color', value: 'blue' });
      await first.propose({ key: 'size', value: 'large' });
      const saved = await first.entries();
      expect(saved).toMatchObject({ mechanism, position: { epoch: 1 } });
      const held = saved.entries.map(({ key, values }) => [key, values.map((value) => fromUtf8(value))]);
      expect(held).toEqual([
        ['color', ['blue']],
        ['size', ['large']],
      ]);
      await second.propose({ key: 'color', value: 'red' });
      expect(first.epoch.number).toBe(1);
    }),
  );

  it('works under gossip, which has no keys', () =>
    withNodes({ mechanism: 'gossip', size: 3 }, async ({ nodes }) => {
      const [first] = nodes;
      await first.propose('hello');
      const [entry, ...others] = (await first.entries()).entries;
      expect([entry!.values.map((value) => fromUtf8(value)), others]).toEqual([['hello'], []]);
    }));

  it('includes every completed write under quorum', () =>
    withNodes({ mechanism: 'quorum', size: 3 }, async ({ nodes }) => {
      await nodes.at(-1)!.propose({ key: 'color', value: 'blue' });
      expect((await nodes[0].entries()).entries).toMatchObject([{ key: 'color' }]);
    }));
});
