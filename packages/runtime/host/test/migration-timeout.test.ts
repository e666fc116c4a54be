// @module-tag slow
import { expect, it } from 'vitest';
import { fixtureHost } from './fixture-host.ts';
import { realMechanism } from './real-mechanism.ts';
import { startNodes } from './running-nodes.ts';

it('a migration that times out says that it may still finish, and then does', { tags: ['slow'] }, async () => {
  const host = await fixtureHost([await realMechanism('simple-bft')]);
  await using cluster = await startNodes({ host, mechanism: 'simple-bft', nodes: 4 });
  const [first, second] = cluster.nodes;
  await first!.propose('first', { timeoutMs: 30_000 });
  const target = { mechanism: 'simple-bft', config: { max_pending: 99 } };
  await first!.migration.plan(target);
  // One member's request is not enough in a Byzantine cluster.
  await expect(first!.migration.start(target, { timeoutMs: 3000 })).rejects.toMatchObject({
    code: 'HS-2017',
    message: expect.stringContaining('may still finish'),
    hint: expect.stringContaining('hypersync migrate status'),
  });
  await second!.migration.start(target);
  await expect.poll(() => first!.epoch.config['maxPending']).toBe(99);
});
