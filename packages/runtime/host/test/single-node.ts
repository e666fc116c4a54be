import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import { createNode, type CreateNodeOptions, type NewNode } from '../src/create-node.ts';
import { Node } from '../src/node/node.ts';
import type { Host } from '../src/plugins/host.ts';
import { durableStorage } from '../src/datadir/durable-storage.ts';
import { firstRecord } from '../src/epoch/first-epoch.ts';
import { actAsEarlierRelease } from '../../../../test/world/old-epochs.ts';
import { atOldVersion } from '../src/epoch/old-rules.ts';

/** Creates the only member of a Raft cluster, with a real data directory. */
export async function singleNode(host: Host, dataDir: string, more: Partial<CreateNodeOptions> = {}): Promise<NewNode> {
  const bindAddress = `127.0.0.1:${await freePort()}`;
  return createNode({
    host,
    nodeId: 'a',
    bindAddress,
    peers: [],
    mechanism: 'raft',
    dataDir,
    credentials: null,
    ...more,
  });
}

/** Starts such a member at an old feature version, as an earlier release would. */
export async function startOldNode(host: Host, dataDir: string, featureVersion: number): Promise<Node> {
  const members = [{ id: 'a', address: '', weight: 1, publicKey: '' }];
  const epoch = atOldVersion(firstRecord(host.plugin('raft'), members, {}), featureVersion);
  await (
    await durableStorage(dataDir, 'a')
  ).begin({ genesis: { epoch, transferred: { kind: 'nothing' } }, offer: null });
  // The node must not ask for the raise while it starts, either.
  const real = Object.getOwnPropertyDescriptors(Node.prototype);
  actAsEarlierRelease(Node.prototype);
  try {
    return actAsEarlierRelease(await (await singleNode(host, dataDir)).start());
  } finally {
    Object.defineProperties(Node.prototype, real);
  }
}

/** Writes keys whose values of 512 KiB each hold their number. Eight of them fill a segment of the store. */
export async function fill(node: Node, keys: number): Promise<void> {
  for (let i = 0; i < keys; i++) await node.propose({ key: `k${i}`, value: Buffer.alloc(512 * 1024, i) });
}

/** Counts the keys of `fill` that have their value. */
export async function intactKeys(node: Node): Promise<number> {
  const { entries } = await node.entries({ timeoutMs: 30_000 });
  return entries.filter(({ key, values }) => Buffer.alloc(512 * 1024, Number(key.slice(1))).equals(values[0]!)).length;
}

export const stateIn = (dataDir: string): string => join(dataDir, 'state');
