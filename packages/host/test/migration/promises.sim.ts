import { fromUtf8, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { beforeAll, describe, expect, it } from 'vitest';
import { encodeEpoch } from '../../src/node/epoch.ts';
import { KeyValue } from '../../src/state/key-value.ts';
import { mechanismsAt, World, type WorldOptions } from './world.ts';

const PATIENCE = { timeoutMs: 60_000 };

describe.concurrent('promises of a migration that load and deaths do not show', () => {
  let made: Awaited<ReturnType<typeof mechanismsAt>>;
  beforeAll(async () => {
    made = await mechanismsAt(['raft', 'paxos', 'pbft', 'tendermint']);
  });

  async function start(mechanism: string, nodes: readonly NodeId[], more: Partial<WorldOptions> = {}) {
    const world = new World({ ...made, mechanism, nodes, machine: () => new KeyValue(), ...more });
    await world.start();
    const node = (id: NodeId) => world.nodes.get(id)!;
    return {
      world,
      node,
      write: (id: NodeId, value: string) => node(id).propose({ key: 'color', value }, PATIENCE),
      read: async (id: NodeId) => (await node(id).read('color', PATIENCE)).values.map(fromUtf8),
      arrive: async (ids: readonly NodeId[], epoch: number) => {
        const areThere = (): boolean => ids.every((id) => node(id).epoch.number === epoch);
        expect(await world.news.until(areThere, PATIENCE.timeoutMs)).toBe(true);
      },
      [Symbol.asyncDispose]: () => world.stop(),
    };
  }

  it('M13: a minority that is cut off once all are ready begins no epoch, and follows the others later', async () => {
    const nodes = ['a', 'b', 'c', 'd', 'e'];
    await using cluster = await start('raft', nodes);
    const { world, node, write, read, arrive } = cluster;
    await write('a', 'blue');
    const leader = node('a').leader ?? 'a';
    const minority = [leader, nodes.find((id) => id !== leader)!];
    const majority = nodes.filter((id) => !minority.includes(id));
    let ready = 0;
    world.onBoundary = (_node, _what, about) => {
      // The last answer still gets through.
      if (about === 'ready' && ++ready === 4) queueMicrotask(() => world.separate(minority));
    };
    const lost = node(leader).migration.start({ mechanism: 'raft' }, PATIENCE);
    lost.catch(() => {});
    await world.news.until(() => node(leader).migration.phase !== 'preparing', PATIENCE.timeoutMs);
    await write(majority[0]!, 'red');
    await node(majority[0]!).migration.start({ mechanism: 'paxos' }, PATIENCE);
    await arrive(majority, 2);
    for (const id of minority) expect([node(id).epoch.number, node(id).member.sealed]).toEqual([1, false]);

    world.heal();
    await expect(lost).rejects.toMatchObject({ code: 'HS-2054' });
    await arrive(nodes, 2);
    for (const id of minority) expect([node(id).epoch.mechanism, await read(id)]).toEqual(['paxos', ['red']]);
  });

  it('M8: a leader that was cut off with a lease shows nothing outdated once the next epoch has written', async () => {
    const nodes = ['a', 'b', 'c'];
    await using cluster = await start('raft', nodes);
    const { world, node, write, arrive } = cluster;
    // Longer than the others need to elect somebody and to move, and the old leader has not stepped down by then.
    const config = { leaseMs: 1400, electionTimeoutMs: 1500 };
    await node('a').migration.start({ mechanism: 'raft', config }, PATIENCE);
    await arrive(nodes, 2);
    await write('a', 'blue');
    const old = node(node('a').leader ?? 'a');
    const other = nodes.find((id) => id !== old.id)!;
    const underLease = async (timeoutMs: number) =>
      (await old.read('color', { level: 'lease', timeoutMs })).values.map(fromUtf8);
    expect(await underLease(PATIENCE.timeoutMs)).toEqual(['blue']);
    world.kill(old.id); // its connections end, which the others notice at once; it still answers from memory
    await node(other).migration.start({ mechanism: 'paxos' }, PATIENCE);
    await write(other, 'red');
    await expect(underLease(100)).rejects.toThrow();
  });

  it('M9, M10: two heavy members of four move alone, decide alone afterwards, and sign weights and plugin', async () => {
    const weights: Readonly<Record<NodeId, number>> = { a: 5, b: 4, c: 1, d: 1 };
    const member = (id: NodeId) => ({ weight: weights[id]!, publicKey: id });
    await using cluster = await start('pbft', Object.keys(weights), { member });
    const { world, node, write, read, arrive } = cluster;
    await write('a', 'blue');
    const { members } = node('a').epoch;
    for (const id of ['c', 'd']) world.kill(id);
    await node('a').migration.start({ mechanism: 'tendermint' }, PATIENCE);
    await arrive(['a', 'b'], 2);
    expect(node('b').epoch.members).toEqual(members);
    expect(await read('b')).toEqual(['blue']);
    await write('b', 'red');
    const plugin = sha512Hex(made.host.plugin('tendermint').module);
    const record = sha512Hex(encodeEpoch({ ...node('a').epoch, members }));
    const signatures = ['a', 'b'].map((id) => ({ member: id, plugin }));
    await world.news.until(() => node('b').certificate !== null, PATIENCE.timeoutMs);
    expect(node('b').certificate).toMatchObject({ epoch: 2, record, signatures });
  });
});
