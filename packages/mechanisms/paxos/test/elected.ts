import type { NodeId, Outcome } from '@hypersync/interface';
import { Cluster, type ClusterOptions, type ClusterMessage } from '@hypersync/testkit/log-cluster';
import plugin from '../src/index.ts';
import { decodeMessage } from '../src/messages.ts';

export const THREE = ['a', 'b', 'c'];

export type PaxosCluster = Cluster<'total-order'>;

export function leaderOf(cluster: PaxosCluster): NodeId | null {
  for (const { id, alive, mechanism } of cluster.sites.values())
    if (alive && mechanism.status().role === 'leader' && mechanism.status().ready) return id;
  return null;
}

export function elect(cluster: PaxosCluster): NodeId {
  cluster.until(() => leaderOf(cluster) !== null);
  return leaderOf(cluster)!;
}

export function elected(
  ids: readonly NodeId[] = THREE,
  options: ClusterOptions = {},
): { cluster: PaxosCluster; leader: NodeId; rest: NodeId[] } {
  const cluster = new Cluster(plugin, ids, options);
  const leader = elect(cluster);
  return { cluster, leader, rest: ids.filter((id) => id !== leader) };
}

export function values(cluster: PaxosCluster, id: NodeId): string[] {
  return cluster.site(id).decisions.map(({ value }) => new TextDecoder().decode(value));
}

export function isType(type: string): (letter: ClusterMessage) => boolean {
  return ({ bytes }) => decodeMessage(1, bytes)?.type === type;
}

export function indexOf(outcome: Outcome<'total-order'> | undefined): number | undefined {
  return outcome?.kind === 'committed' || outcome?.kind === 'values' ? outcome.position.index : undefined;
}
