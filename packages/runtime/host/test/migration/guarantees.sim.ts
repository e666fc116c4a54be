import { fromUtf8, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { encodeEpoch } from '../../src/epoch/epoch.ts';
import { IN_TIME_MS } from './guarantees.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const TIMEOUT = { timeoutMs: IN_TIME_MS };

function handsOn(world: World) {
  const node = (id: NodeId) => world.node(id);
  return {
    node,
    write: (id: NodeId, value: string) => node(id).propose({ key: 'color', value }, TIMEOUT),
    read: async (id: NodeId) => (await node(id).read('color', TIMEOUT)).values.map(fromUtf8),
    arrive: (ids: readonly NodeId[], epoch: number) =>
      world.waitFor(
        () => ids.every((id) => node(id).epoch.number === epoch),
        IN_TIME_MS,
        `not all are in epoch ${epoch}`,
      ),
  };
}

describe('migration guarantees that load and crashes do not exercise', () => {
  it('M13: a minority that is partitioned after the preflight starts no epoch, and catches up later', async () => {
    const nodes = ['a', 'b', 'c', 'd', 'e'];
    await inWorld({ mechanisms: ['raft', 'paxos'], nodes }, async (world) => {
      const { node, write, read, arrive } = handsOn(world);
      await write('a', 'blue');
      const leader = node('a').leader ?? 'a';
      const minority = [leader, nodes.find((id) => id !== leader)!];
      const majority = nodes.filter((id) => !minority.includes(id));
      let ready = 0;
      world.onBoundary = (_node, _what, about) => {
        // The last answer still gets through.
        if (about === 'ready' && ++ready === 4) queueMicrotask(() => world.separate(minority));
      };
      const lost = node(leader).migration.start({ mechanism: 'raft' });
      lost.catch(() => {});
      await world.notifier.until(() => node(leader).migration.phase !== 'preparing', TIMEOUT.timeoutMs);
      await write(majority[0]!, 'red');
      await node(majority[0]!).migration.start({ mechanism: 'paxos' }, TIMEOUT);
      await arrive(majority, 2);
      for (const id of minority) expect([node(id).epoch.number, node(id).member.sealed]).toEqual([1, false]);

      world.heal();
      await expect(lost).rejects.toMatchObject({ code: 'HS-2054' });
      await arrive(nodes, 2);
      for (const id of minority) expect([node(id).epoch.mechanism, await read(id)]).toEqual(['paxos', ['red']]);
    });
  });

  it('M8: a partitioned leaseholder serves no stale read once the next epoch has a write', async () => {
    const nodes = ['a', 'b', 'c'];
    await inWorld({ mechanisms: ['raft', 'paxos'], nodes }, async (world) => {
      const { node, write, arrive } = handsOn(world);
      // Long enough for the others to elect a leader and migrate before the old leader steps down.
      const config = { leaseMs: 1400, electionTimeoutMs: 1500 };
      await node('a').migration.start({ mechanism: 'raft', config }, TIMEOUT);
      await arrive(nodes, 2);
      await write('a', 'blue');
      const old = node(node('a').leader ?? 'a');
      const other = nodes.find((id) => id !== old.id)!;
      const underLease = async (timeoutMs: number) =>
        (await old.read('color', { level: 'lease', timeoutMs })).values.map(fromUtf8);
      expect(await underLease(TIMEOUT.timeoutMs)).toEqual(['blue']);
      world.kill(old.id); // The others see its connections close at once, but it still answers from memory.
      await node(other).migration.start({ mechanism: 'paxos' }, TIMEOUT);
      await write(other, 'red');
      await expect(underLease(100)).rejects.toThrow();
    });
  });

  it('M9, M10: two members with a quorum of the weight migrate and decide alone, and sign the weights and the plugin', async () => {
    const weights: Readonly<Record<NodeId, number>> = { a: 5, b: 4, c: 1, d: 1 };
    const member = (id: NodeId) => ({ weight: weights[id]!, publicKey: id });
    await inWorld({ mechanisms: ['pbft', 'tendermint'], nodes: Object.keys(weights), member }, async (world) => {
      const { node, write, read, arrive } = handsOn(world);
      await write('a', 'blue');
      const { members } = node('a').epoch;
      for (const id of ['c', 'd']) world.kill(id);
      await node('a').migration.start({ mechanism: 'tendermint' }, TIMEOUT);
      await arrive(['a', 'b'], 2);
      expect(node('b').epoch.members).toEqual(members);
      expect(await read('b')).toEqual(['blue']);
      await write('b', 'red');
      const plugin = sha512Hex(world.installed.host.plugin('tendermint').module);
      const record = sha512Hex(encodeEpoch({ ...node('a').epoch, members }));
      const signatures = ['a', 'b'].map((id) => ({ member: id, plugin }));
      await world.notifier.until(() => node('b').certificate !== null, TIMEOUT.timeoutMs);
      expect(node('b').certificate).toMatchObject({ epoch: 2, record, signatures });
    });
  });
});
