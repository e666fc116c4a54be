import type { ResumePosition } from '@hypersync/client';
import { expect, it, vi } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { IS_LONG, IS_STRICT } from '../../../../../test/strict.ts';
import type { Node } from '../../src/node/node.ts';
import { watchNode } from '../../src/service/watch.ts';
import { withNodes, type SimulatedNodes } from '../simulated-nodes.ts';

const SINGLE = { mechanism: 'raft', size: 1 };

async function write(node: Node, ...values: string[]): Promise<void> {
  for (const value of values) await node.propose({ key: 'n', value }, { timeoutMs: 30_000 });
}

/** Opens a watch over gRPC. The returned function gives its next decision or gap. */
async function watchAt({ serve, client }: SimulatedNodes, node: Node, from: ResumePosition) {
  const events = client([await serve(node)]).watch(from);
  return async () => {
    for (;;) {
      const { done, value } = await events.next();
      if (done === true) throw new Error('The watch ended.');
      if (value.type !== 'event') return value;
    }
  };
}

/** Returns the position after a node's first decision, with that decision's checksum. */
async function afterFirst(cluster: SimulatedNodes, node: Node): Promise<ResumePosition> {
  const first = await (await watchAt(cluster, node, { epoch: 1, index: 1 }))();
  return { epoch: 1, index: 2, checksum: first.type === 'decision' ? first.checksum : undefined };
}

it('a position that the cluster never reached gives a gap, and then the new decisions', () =>
  withNodes(SINGLE, async (cluster) => {
    const [node] = cluster.nodes;
    await write(node, 'old');
    const next = await watchAt(cluster, node, { epoch: 1, index: 5000 });
    expect(await next()).toEqual({ type: 'gap', next: { epoch: 1, index: 2 } });
    await write(node, 'new');
    expect(await next()).toMatchObject({ type: 'decision', position: { index: 2 } });
  }));

it('a position from another cluster gives a gap, even if this one wrote the same values and has passed it', async () => {
  const from = await withNodes(SINGLE, async (lost) => {
    await write(lost.nodes[0], 'a');
    return afterFirst(lost, lost.nodes[0]);
  });
  // With the same seed, it would be the same cluster.
  await withNodes({ ...SINGLE, seed: SEED + 1 }, async (restored) => {
    await write(restored.nodes[0], 'a', 'b', 'c');
    const next = await watchAt(restored, restored.nodes[0], from);
    expect(await next()).toEqual({ type: 'gap', next: { epoch: 1, index: 4 } });
  });
});

const OTHERS = IS_LONG ? ['paxos', 'pbft', 'hotstuff', 'tendermint', 'simple-bft', 'proof-of-stake'] : ['pbft'];

it.each(['raft', ...(IS_STRICT ? OTHERS : [])])(
  "%s: every member accepts a watch cursor with another member's checksum",
  (id) =>
    withNodes({ mechanism: id, size: 4 }, async (cluster) => {
      const [first, ...others] = cluster.nodes;
      await write(first, 'a', 'b');
      const from = await afterFirst(cluster, first);
      expect(from.checksum).toMatch(/^[0-9a-f]{8}$/);
      await others[0].restart();
      for (const node of others)
        expect(await (await watchAt(cluster, node, from))()).toMatchObject({
          type: 'decision',
          position: { index: 2 },
        });
    }),
);

it('a node that only lags behind the client catches up instead of reporting a gap', () =>
  withNodes(SINGLE, async ({ nodes: [node] }) => {
    await write(node, 'a');
    // The node learns of two more decisions while it asks the cluster for its position, at the second attempt.
    const read = node.read.bind(node);
    vi.spyOn(node, 'read')
      .mockRejectedValueOnce(new Error('No quorum.'))
      .mockImplementationOnce(async (key) => (await write(node, 'b', 'c'), read(key)));
    const watch = watchNode(node, { epoch: 1, index: 3 });
    expect((await watch.next()).value).toMatchObject({ type: 'bearing', next: { index: 3 }, missed: false });
    expect((await watch.next()).value).toMatchObject({ decision: { position: { index: 3 } } });

    const cancelled = watchNode(node, { epoch: 9, index: 1 });
    const pending = cancelled.next();
    await cancelled.return();
    expect((await pending).done).toBe(true);
  }));
