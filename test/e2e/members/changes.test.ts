import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { eventually } from '../../world/member.ts';
import { ProcessMember, startCluster } from '../conformance/cluster.ts';
import { NodeHost } from '../harness/nodes.ts';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

const freeAddress = async () => `127.0.0.1:${await freePort()}`;

async function restartAt(member: ProcessMember, address: string) {
  await member.kill();
  member.edit((file) => file.setIn(['consensus', 'bind_address'], address));
  await member.start();
}

async function startJoiner(cluster: string, id: string) {
  const [configuration] = await host.configure(cluster, { ids: [id], role: null });
  const joiner = new ProcessMember(host, configuration!);
  await joiner.start();
  const { address, public_key: key } = joiner.settings.peers.find((peer: { id: string }) => peer.id === id);
  return { joiner, address, key };
}

/** Returns the address of a proxy that passes about 2 Mbit/s to a node. */
async function slowLinkTo(address: string) {
  async function* throttle(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks) yield await sleep(chunk.length / 250, chunk);
  }
  const server = createServer((caller) => {
    const node = connect(Number(address.split(':')[1]), '127.0.0.1');
    pipeline(caller, throttle, node, () => caller.destroy());
    pipeline(node, caller, () => node.destroy());
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${port}`;
}

it('two members follow each other to new addresses, and a node with their old ones joins them', async () => {
  const [first, last] = await startCluster(host, 'moving', 'raft', 2);
  for (const asked of [last, first]) {
    const address = await freeAddress();
    await restartAt(last, address);
    await asked.cli('members', 'update', `n2=${address}`);
    await eventually(async () => expect((await first.run('members')).stdout).toContain(address));
  }

  const later = await freeAddress();
  await first.cli('members', 'update', `n1=${later}`);
  await restartAt(first, later);
  await first.untilConnected();
  expect(await last.cli('members', 'update', `n1=${later}`)).toMatchObject({ effect: 'unchanged' });

  const { joiner, address, key } = await startJoiner('moving', 'n0');
  await last.cli('members', 'add', `n0=${address}`, '--public-key', key);
  await joiner.untilConnected();
});

it('a member uses its configured address for a peer whose new one it cannot reach', async () => {
  const [first, last] = await startCluster(host, 'fallback', 'raft', 2);
  await first.cli('members', 'update', `n2=${await freeAddress()}`);
  // Nothing from the other member arrives here, so it cannot say where it is.
  await restartAt(first, await freeAddress());
  await first.untilConnected();
  await last.client.kv.put('color', 'blue');
});

it('a single member serves while a second fetches its state, which survives a cancellation and a restart', async () => {
  const [first] = await startCluster(host, 'growing', 'raft', 1);
  for (let i = 0; i < 30; i++) await first.client.kv.put(`k${i}`, 'x'.repeat(100_000));
  const { joiner, address, key } = await startJoiner('growing', 'n2');
  const command = ['members', 'add', `n2=${await slowLinkTo(address)}`, '--public-key', key];
  const cancelled = first.run(...command);
  await eventually(async () =>
    expect((await first.rest('GET', '/v1/cluster/migration')).joining[0].bytes).toBeGreaterThan(0),
  );
  await first.client.kv.put('color', 'blue');
  await first.rest('POST', '/v1/cluster/migration/cancel');
  expect((await cancelled).stderr).toContain('HS-2057');

  await restartAt(joiner, address);
  expect(await first.run(...command)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('Node "n2" is fetching the state: '),
  });
  await joiner.untilConnected();
  expect(JSON.stringify(await joiner.rest('GET', '/v1/values/color'))).toContain('blue');
});
