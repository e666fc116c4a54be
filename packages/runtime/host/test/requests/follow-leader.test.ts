import { connect } from '@hypersync/client';
import { openClientService } from '@hypersync/network';
import { expect, it } from 'vitest';
import { clientHandler } from '../../src/service/client-handler.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

it('a busy client switches to the leader, unless it is configured not to', async () => {
  const host = await fixtureHost([await realMechanism('raft')]);
  await using running = await startNodes({ host, mechanism: 'raft', nodes: 3 });
  await using opened = new AsyncDisposableStack();
  await Promise.all(running.nodes.map((node) => node.propose('elected')));
  const leaderLast = running.nodes.toSorted((a, b) => Number(a.leader === a.id) - Number(b.leader === b.id));
  const addresses: string[] = [];
  for (const handler of leaderLast.map((node) => clientHandler(node))) {
    const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
    opened.defer(() => service.close({ drainMs: 0 }));
    addresses.push(service.address);
  }
  const clients = [{ followsLeader: false }, {}].map((wish) => connect({ addresses, insecure: true, ...wish }));
  for (const client of clients) opened.defer(() => client.close());
  const write = () => Promise.all(clients.map(async (client) => (await client.propose('key', 'value')).node));
  const follower = leaderLast[0]!;
  const areThere = async (): Promise<boolean> => {
    const [answered] = await Promise.all(Array.from({ length: 50 }, write));
    return answered![0] === follower.id && answered![1] === follower.leader;
  };
  await expect.poll(areThere).toBe(true);
});
