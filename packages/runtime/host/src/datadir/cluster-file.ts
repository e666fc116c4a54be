/**
 * @file What a node remembers of its cluster outside its data directory. An empty directory cannot tell a first start
 * from a lost disk, and this file can.
 */
import { access, constants, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { anyText, count, decode, list, nullable, optional, record } from '@hypersync/base/shape';
import { steps } from '@hypersync/base/steps';
import { storageError } from '@hypersync/storage';
import type { ClusterMember } from '../epoch/epoch.ts';
import { isRandomId } from '../epoch/identity.ts';

/** The last epoch that the node has entered. */
export interface RememberedCluster {
  /** Null in an epoch without identities. */
  readonly clusterId: string | null;
  /** The node's storage ID in that epoch; empty if a deployment has written the file for the whole cluster. */
  readonly storageId: string;
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly ClusterMember[];
}

/** A cluster that an operator has told the node to forget. It is the field `forgotten` of the file. */
export interface ForgottenCluster {
  readonly clusterId: string;
  readonly members: readonly string[];
}

interface Content {
  /** The node's cluster when it started; null if it had none. */
  readonly found: RememberedCluster | null;
  readonly forgotten: ForgottenCluster | null;
}

/** An open cluster file, with the content that it had when the node started. */
export interface ClusterFile extends Content {
  /** Whether an earlier process could have written the file, so that its absence suggests a first start. */
  readonly isWritable: boolean;
  /** Replaces the node's cluster durably, or removes it. Calls must not overlap. */
  write(cluster: RememberedCluster | null): Promise<void>;
}

const EMPTY: Content = { found: null, forgotten: null };

/** Stands in for the file of a node that is configured without one. */
export const NO_CLUSTER_FILE: ClusterFile = { ...EMPTY, isWritable: false, write: async () => {} };

/** The JSON form of a cluster in the file, which calls the storage ID `incarnation`. */
type StoredCluster = Omit<RememberedCluster, 'storageId'> & { readonly incarnation: string };

const isStoredCluster = record<StoredCluster>({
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

const hasForgotten = record<{ readonly forgotten: ForgottenCluster }>({
  forgotten: record<ForgottenCluster>({ clusterId: isRandomId, members: list(anyText) }),
});

/**
 * Returns the path of a node's cluster file, or undefined if it has none. The default lies beside the data
 * directory, so it remains if that directory is deleted or its volume is not mounted.
 */
export function clusterFileOf(node: {
  readonly dataDir: string;
  readonly clusterFile?: string | null | undefined;
}): string | undefined {
  return node.clusterFile === null ? undefined : (node.clusterFile ?? `${resolve(node.dataDir)}.cluster.json`);
}

/**
 * Reads the cluster file, and finds out whether the node can write it.
 *
 * @param isNeeded Whether the node has no data. Otherwise an unusable file is replaced when the node starts.
 * @throws HS-2024 or HS-2027 if the file is needed, and is damaged or unreadable.
 */
export async function openClusterFile(path: string | undefined, isNeeded: boolean): Promise<ClusterFile> {
  if (path === undefined) return NO_CLUSTER_FILE;
  const [reading, writing] = await Promise.allSettled([read(path), access(dirname(path), constants.W_OK)]);
  if (reading.status === 'rejected' && isNeeded) throw reading.reason;
  const content = reading.status === 'fulfilled' ? reading.value : EMPTY;
  return {
    ...content,
    isWritable: writing.status === 'fulfilled',
    write: (found) => write(path, { ...content, found }),
  };
}

/** An open cluster file as the package exports it. Like the file, it calls the storage ID `incarnation`. */
export interface ExportedClusterFile extends Omit<ClusterFile, 'found' | 'write'> {
  readonly found: StoredCluster | null;
  write(cluster: StoredCluster | null): Promise<void>;
}

/** Like {@link openClusterFile}, under whose name the package exports it. */
export async function openExportedClusterFile(
  path: string | undefined,
  isNeeded: boolean,
): Promise<ExportedClusterFile> {
  const file = await openClusterFile(path, isNeeded);
  return {
    ...file,
    found: file.found && toStored(file.found),
    write: (cluster) => file.write(cluster && fromStored(cluster)),
  };
}

/** Reads the cluster file for a caller that can do without it. An unusable file counts as empty. */
export function readClusterFile(path: string | undefined): Promise<Pick<ClusterFile, 'found' | 'forgotten'>> {
  return openClusterFile(path, false);
}

/**
 * Lets a stopped node found another cluster. The file keeps the former cluster's ID and members, so that the node can
 * recognize those members.
 */
export async function forgetCluster(path: string): Promise<void> {
  const { found, forgotten } = await readClusterFile(path);
  const own =
    found?.clusterId == null ? null : { clusterId: found.clusterId, members: found.members.map(({ id }) => id) };
  await write(path, { found: null, forgotten: own ?? forgotten });
}

async function read(path: string): Promise<Content> {
  let bytes: Uint8Array;
  try {
    bytes = await readFile(path);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return EMPTY;
    throw storageError(thrown, `Cannot read ${path}`);
  }
  const cluster = decode(bytes, isStoredCluster);
  const rest = decode(bytes, hasForgotten);
  const forgotten = rest?.forgotten ?? null;
  if (cluster !== null && cluster.members.length > 0) return { found: fromStored(cluster), forgotten };
  if (rest !== null && Object.keys(rest).length === 1) return { found: null, forgotten };
  throw new HyperSyncError(codes.storageCorrupt, `The node has no data, and its cluster file ${path} is damaged.`, {
    hint: `Delete the file. If the cluster has other members, the node must join them: ${steps().enable('join')}.`,
  });
}

function fromStored({ clusterId, incarnation, epoch, mechanism, members }: StoredCluster): RememberedCluster {
  return { clusterId, storageId: incarnation, epoch, mechanism, members };
}

function toStored({ clusterId, storageId, epoch, mechanism, members }: RememberedCluster): StoredCluster {
  return { clusterId, incarnation: storageId, epoch, mechanism, members };
}

async function write(path: string, { found, forgotten }: Content): Promise<void> {
  const fields = { ...(found !== null && toStored(found)), ...(forgotten !== null && { forgotten }) };
  try {
    if (found === null && forgotten === null) {
      await rm(path, { force: true });
    } else {
      await writeFile(`${path}.new`, `${JSON.stringify(fields, null, 2)}\n`, { flush: true });
      await rename(`${path}.new`, path);
    }
    await flush(dirname(path));
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
