/**
 * @file Keeps the certificate check of a node's listeners informed of the keys that the cluster has recorded or
 * revoked.
 */
import { isHyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { CertificateCheck, ClusterKeys } from '@hypersync/network/server';
import { readStoredGenesis } from '../datadir/durable-storage.ts';
import { memberKeysOf, revokedKeysOf } from '../epoch/credentials.ts';
import { periodsSince } from '../epoch/epoch-history.ts';
import type { Genesis } from '../epoch/epoch.ts';
import type { Node } from './node.ts';

/** Returns what a certificate check needs to know about an epoch and its history. */
export function clusterKeysOf({ epoch, history = [] }: Pick<Genesis, 'epoch' | 'history'>): ClusterKeys {
  // The history can be long, and is rarely needed.
  let ever: ReadonlyMap<NodeId, ReadonlySet<string>> | undefined;
  const keysEverOf = (id: NodeId) => (ever ??= signingKeysEver({ epoch, history })).get(id);
  return {
    revoked: new Set(revokedKeysOf(epoch).map(({ sha256 }) => sha256)),
    members: new Map(epoch.members.map(({ id }) => [id, memberKeysOf(epoch, id)])),
    hasBeenMember: (id) => keysEverOf(id) !== undefined,
    isReplaced: (id, key) =>
      epoch.members.some((one) => one.id === id && ![key, ''].includes(one.publicKey)) && keysEverOf(id)!.has(key),
  };
}

function signingKeysEver(genesis: Pick<Genesis, 'epoch' | 'history'>): ReadonlyMap<NodeId, ReadonlySet<string>> {
  const keys = new Map<NodeId, Set<string>>();
  for (const { id, publicKey } of periodsSince(genesis, 1).flatMap(({ members }) => members))
    keys.set(id, (keys.get(id) ?? new Set<string>()).add(publicKey));
  return keys;
}

/** Keeps a check in step with a node's epochs, until the returned function is called. */
export function followClusterKeys(node: Node, check: CertificateCheck): () => void {
  const update = (): void => {
    if (node.isMember) check.setCluster(clusterKeysOf(node.member.genesis));
  };
  update();
  return node.onLifecycle(({ type }) => {
    if (type === 'epoch') update();
  });
}

/** Gives a check the epoch in a data directory, for a listener that opens before the node. */
export async function loadClusterKeys(dataDir: string, self: NodeId, check: CertificateCheck): Promise<void> {
  try {
    const genesis = await readStoredGenesis(dataDir, self);
    if (genesis !== null) check.setCluster(clusterKeysOf(genesis));
  } catch (thrown) {
    // The node's start reports or repairs a damaged directory.
    if (!isHyperSyncError(thrown)) throw thrown;
  }
}
