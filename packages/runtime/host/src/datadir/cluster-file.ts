/**
 * @file What a node remembers of its cluster outside its data directory. An empty directory cannot tell a first start
 * from a lost disk, and this file can.
 */
import { access, constants, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { anyText, count, decode, list, nullable, optional, record } from '@hypersync/base/shape';
import { storageError } from '@hypersync/storage';
import type { ClusterMember } from '../epoch/epoch.ts';
import { isRandomId } from '../epoch/identity.ts';

/** The JSON content of the file. It describes the last epoch that the node has entered. */
export interface RememberedCluster {
  /** Null below feature version 4. */
  readonly clusterId: string | null;
  readonly incarnation: string;
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly ClusterMember[];
}

export interface ClusterFile {
  /** The content when the node started; null if there was no file. */
  readonly found: RememberedCluster | null;
  /** Whether an earlier process could have written the file, so that its absence suggests a first start. */
  readonly isWritable: boolean;
  /** Replaces the file durably, or removes it. Calls must not overlap. */
  write(cluster: RememberedCluster | null): Promise<void>;
}

export const NO_CLUSTER_FILE: ClusterFile = { found: null, isWritable: false, write: async () => {} };

const isRememberedCluster = record<RememberedCluster>({
  clusterId: nullable(isRandomId),
  incarnation: anyText,
  epoch: count,
  mechanism: anyText,
  members: list(
    record<ClusterMember>({
      id: anyText,
      address: anyText,
      hasMoved: optional((value): value is true => value === true),
      weight: count,
      publicKey: anyText,
    }),
  ),
});

/**
 * @param isNeeded Whether the node has no data. Otherwise an unusable file is replaced when the node starts.
 * @throws HS-2024 or HS-2027 if it is needed, and is damaged or unreadable.
 */
export async function openClusterFile(path: string | undefined, isNeeded: boolean): Promise<ClusterFile> {
  if (path === undefined) return NO_CLUSTER_FILE;
  const [reading, writing] = await Promise.allSettled([read(path), access(dirname(path), constants.W_OK)]);
  if (reading.status === 'rejected' && isNeeded) throw reading.reason;
  return {
    found: reading.status === 'fulfilled' ? reading.value : null,
    isWritable: writing.status === 'fulfilled',
    write: (cluster) => write(path, cluster),
  };
}

async function read(path: string): Promise<RememberedCluster | null> {
  let bytes: Uint8Array;
  try {
    bytes = await readFile(path);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw storageError(thrown, `Cannot read ${path}`);
  }
  const cluster = decode(bytes, isRememberedCluster);
  if (cluster !== null && cluster.members.length > 0) return cluster;
  throw new HyperSyncError(codes.storageCorrupt, `The node has no data, and its cluster file ${path} is damaged.`, {
    hint: 'Delete the file. If the cluster has other members, then start the node with --join true.',
  });
}

async function write(path: string, cluster: RememberedCluster | null): Promise<void> {
  try {
    if (cluster === null) {
      await rm(path, { force: true });
    } else {
      await writeFile(`${path}.new`, `${JSON.stringify(cluster, null, 2)}\n`, { flush: true });
      await rename(`${path}.new`, path);
    }
    await flush(dirname(path));
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
