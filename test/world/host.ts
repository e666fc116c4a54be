import type { NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import type { ForgottenCluster, RememberedCluster } from '../../packages/runtime/host/src/datadir/cluster-file.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import type { NodeRun, SimulatedDataDirectory } from './data-directory.ts';
import type { Installed } from './mechanisms.ts';

/** The settings of a node's configuration file that differ between hosts. */
export interface NodeFile {
  readonly id: NodeId;
  /** The members of the first epoch, as far as this node knows. */
  readonly peers: readonly NodeId[];
  readonly mechanism: string;
  readonly joins: boolean;
}

/** What a host stores. A snapshot of a virtual machine holds all of it. */
export interface HostFiles {
  file: NodeFile;
  directory: SimulatedDataDirectory;
  clusterFile: RememberedCluster | null;
  forgotten: ForgottenCluster | null;
}

/** A machine that runs one node. Its name is its address, and is the node's ID unless the host is a clone. */
export interface SimulatedHost extends HostFiles {
  readonly name: string;
  /** What its next process runs, if that is not what the world has installed. */
  installed?: Installed;
  /** The parts of the node's latest process. They are absent until it has got that far. */
  nodeRun?: NodeRun;
  node?: Node;
  transport?: Transport;
}

export async function copyFiles({ file, directory, clusterFile, forgotten }: HostFiles): Promise<HostFiles> {
  return { file, directory: await directory.copy(), clusterFile, forgotten };
}
