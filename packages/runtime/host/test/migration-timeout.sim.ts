import { expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { withNodes } from './simulated-nodes.ts';

it('a migration that times out says that it may still finish, and then does', () =>
  withNodes({ mechanism: 'simple-bft', size: 4 }, async ({ nodes: [first, second] }) => {
    await first.propose('first', { timeoutMs: 30_000 });
    const target = { mechanism: 'simple-bft', config: { max_pending: 99 } };
    await first.migration.plan(target);
    // One member's request is not enough in a Byzantine cluster.
    await expect(first.migration.start(target, { timeoutMs: 3000 })).rejects.toMatchObject({
      code: 'HS-2017',
      message: expect.stringContaining('may still finish'),
      hint: expect.stringContaining('hypersync migrate status'),
    });
    await second.migration.start(target);
    await eventually(() => expect(first.epoch.config['maxPending']).toBe(99));
  }));
