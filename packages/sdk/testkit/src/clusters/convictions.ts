import { decodeProvenFaults } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';

/** The part of a mechanism's test cluster that is needed to end an epoch. */
interface EndingCluster {
  readonly ids: readonly NodeId[];
  host(id: NodeId): { readonly up: boolean; readonly sealed: { readonly state: Uint8Array } | null };
  stop(id: NodeId): void;
  settle(): void;
  advance(time: number): void;
}

/**
 * Asks every running node to make the mechanism's final decision, as before a migration. It then advances the cluster's
 * clock by `time`, in the cluster's own time unit.
 */
export function endEpoch(cluster: EndingCluster, time: number): void {
  for (const id of cluster.ids) if (cluster.host(id).up) cluster.stop(id);
  cluster.settle();
  cluster.advance(time);
}

/**
 * Lists the members that node `id` reports as proven faulty at the end of its epoch, each as `<member> <offence>`.
 * Returns null if the node has not sealed the epoch.
 */
export function convictedBy(cluster: EndingCluster, id: NodeId): string[] | null {
  const { sealed } = cluster.host(id);
  return sealed === null
    ? null
    : decodeProvenFaults(sealed.state)!.map(({ member, offence }) => `${member} ${offence}`);
}
