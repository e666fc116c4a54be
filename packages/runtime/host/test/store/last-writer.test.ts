// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fromUtf8 } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../src/create-node.ts';
import type { Node } from '../../src/node/node.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';

it.each([
  ['n1', 'n2'],
  ['n2', 'n1'],
])('crdt: three writes on %s lose to one later concurrent write on %s', async (busy, last) => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-last-writer-'));
  const host = await fixtureHost([await realMechanism('crdt')]);
  const peers = [
    { id: 'n1', address: `127.0.0.1:${await freePort()}` },
    { id: 'n2', address: `127.0.0.1:${await freePort()}` },
  ];
  const running = new Map<string, Node>();
  const start = async (nodeId: string): Promise<Node> => {
    const bindAddress = peers.find(({ id }) => id === nodeId)!.address;
    const dataDir = join(folder, nodeId);
    const options = { host, nodeId, bindAddress, peers, mechanism: 'crdt', dataDir, credentials: null };
    const node = await createNode(options).start();
    running.set(nodeId, node);
    return node;
  };
  onTestFinished(async () => {
    await Promise.all([...running.values()].map((node) => node.stop({ drainMs: 0 })));
    rmSync(folder, { recursive: true, force: true });
  });

  const alone = await start(busy);
  for (const value of ['red', 'green', 'blue']) await alone.propose({ key: 'color', value });
  await alone.stop();
  const other = await start(last);
  await other.propose({ key: 'color', value: 'white' });
  const back = await start(busy);

  const mutations = async (node: Node): Promise<unknown> => (await node.status()).detail['mutations'];
  await expect.poll(() => mutations(back)).toBe(4);
  await expect.poll(() => mutations(other)).toBe(4);
  for (const node of [back, other]) expect((await node.read('color')).values.map(fromUtf8)).toEqual(['white']);
});
