import type { ClusterFile } from '../datadir/cluster-file.ts';

/** How a node behaves when it has no data. Each member decides this for itself. */
export interface IdentitySettings {
  readonly clusterFile: ClusterFile;
  /** Whether the node asks to be readmitted after it has lost its data. */
  readonly rejoins: boolean;
  /** Whether the node listens for calls from members that its configuration lacks, before it founds a cluster. */
  readonly listensFirst: boolean;
}
