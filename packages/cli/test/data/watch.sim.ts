import { expect, it } from 'vitest';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';

it('a watch misses nothing when its node is lost and the cluster migrates', () =>
  inServedCluster({ mechanisms: ['raft', 'paxos'] }, async ({ members: [left, lost] }) => {
    const client = left.connect({ addresses: [lost.clientAddress, left.clientAddress], timeoutMs: 30_000 });
    const write = (value: number) => left.node.propose({ key: 'n', value: String(value) }, { timeoutMs: 30_000 });
    const told: string[] = [];
    const watch = client.watch();
    const follow = async (last: number): Promise<void> => {
      for (let news = await watch.next(); news.done !== true; news = await watch.next()) {
        const { value } = news;
        if (value.type === 'gap') told.push('gap');
        if (value.type !== 'decision' || value.key !== 'n') continue;
        told.push(Buffer.from(value.value ?? []).toString());
        if (told.at(-1) === String(last)) return;
      }
    };
    // The watch has started once the node answers a later request.
    await client.status();
    await Promise.all([write(1), follow(1)]);
    await lost.close();
    await write(2);
    await left.node.migration.start({ mechanism: 'paxos' });
    await write(3);
    await follow(3);
    expect(told).toEqual(['1', '2', '3']);
  }));
