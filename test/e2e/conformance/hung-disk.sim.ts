import { expect, it } from 'vitest';
import { eventually } from '../../world/member.ts';
import { inServedCluster } from '../../world/served-cluster.ts';

it('without total order, a write moves on from an idle member whose disk hangs', () =>
  inServedCluster({ mechanisms: ['crdt'] }, async ({ members, world }) => {
    const [hung, other] = members;
    const client = hung.connect({ addresses: members.map(({ clientAddress }) => clientAddress), timeoutMs: 60_000 });
    expect(await client.status()).toMatchObject({ node: hung.id });
    const release = world.volumeOf(hung.id).hang();
    await world.waitFor(() => !hung.node.isReady, 30_000, 'the member is still ready');
    await client.kv.put('color', 'blue');
    expect(await client.status()).not.toMatchObject({ node: hung.id });
    await eventually(async () => expect(await other.rest('GET', '/v1/cluster')).toMatchObject({ mayStillFail: 1 }));
    release();
  }));
