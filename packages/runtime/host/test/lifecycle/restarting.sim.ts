import { expect, it } from 'vitest';
import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import { inWorld } from '../../../../../test/world/world.ts';

it.for(['raft', 'crdt'])(
  'a restarted %s member is ready only once it serves, while a peer is silent',
  async (mechanism) => {
    const options = {
      mechanisms: [mechanism],
      nodes: ['a', 'b', 'c'],
      reporting: true as const,
      identity: {},
      featureVersion: FEATURE_VERSION,
    };
    await inWorld(options, async (world) => {
      await world.simulation.pass(5000);
      world.separate(['c']);
      await world.simulation.pass(5000);
      await world.restart('b');
      const node = world.node('b');
      await world.waitFor(() => node.isReady, 10_000, 'the member is not ready');
      await expect(node.propose({ key: 'k', value: 'v' }, { timeoutMs: 300 })).resolves.toBeDefined();
    });
  },
);
