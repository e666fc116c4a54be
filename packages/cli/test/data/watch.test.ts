// @module-tag slow
import { connect } from '@hypersync/client';
import { clientHandler } from '@hypersync/host';
import { openClientService } from '@hypersync/network';
import { expect, it } from 'vitest';
import { startRunning } from '../../../runtime/api/test/running.ts';

it('a watch misses nothing when its node is lost and the cluster migrates', async () => {
  await using running = await startRunning({ mechanisms: ['raft', 'paxos'] });
  const [first, second] = running.nodes as [(typeof running.nodes)[0], (typeof running.nodes)[0]];
  const open = (node: typeof first) =>
    openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler: clientHandler(node) });
  const [lost, left] = [await open(second), await open(first)];
  const client = connect({ addresses: [lost.address, left.address], insecure: true, timeoutMs: 30_000 });
  const write = (value: number) => first.propose({ key: 'n', value: String(value) }, { timeoutMs: 30_000 });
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
  await lost.close({ drainMs: 0 });
  await write(2);
  await first.migration.start({ mechanism: 'paxos' });
  await write(3);
  await follow(3);
  expect(told).toEqual(['1', '2', '3']);
  client.close();
  await left.close({ drainMs: 0 });
});
