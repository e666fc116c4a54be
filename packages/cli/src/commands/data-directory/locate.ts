/** @file Gives every command the data directory and the cluster file that the node's service uses. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { serviceOf, serviceWithCopyOf, type NodeService } from '@hypersync/base/node-service';
import { dataDirOf } from '@hypersync/server/configuration';
import type { MechanismOffer, NodeConfiguration } from '@hypersync/settings';
import { findConfiguration, readConfiguration, type ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { checkMounted, type MountCheck } from '../../service/mounts.ts';

export interface LocatedNode {
  readonly configuration: NodeConfiguration;
  readonly dataDir: string;
  /** The service whose data directory that is; null if there is none. */
  readonly service: NodeService | null;
}

/**
 * Reads a node's configuration with the paths of its service, unless a flag or a variable names others.
 * @throws The errors of `readConfiguration`, and HS-2924 for a link among the node's files that root must not follow.
 */
export function locateNode(context: Context, flags: ConfigurationFlags, offer: MechanismOffer): LocatedNode {
  const located = findNode(context, flags, offer);
  const { dataKeyDir, identity } = located.configuration;
  const paths = [located.dataDir, dataKeyDir, identity?.clusterFile, mountsOf(context, located).record];
  refuseForeignLinks(...paths.filter((path) => path != null));
  return located;
}

function findNode(context: Context, flags: ConfigurationFlags, offer: MechanismOffer): LocatedNode {
  const { env, systemRoot } = context.environment;
  const read = (paths: ConfigurationFlags, service: NodeService | null): LocatedNode => {
    const configuration = readConfiguration(context, { ...flags, ...paths }, offer);
    return { configuration, dataDir: dataDirOf(context.root, configuration), service };
  };
  const written = read({}, null);
  const file = findConfiguration(context, flags);
  const service = file === null ? null : serviceOf(file, systemRoot);
  if (service === null) return written;

  const dataDir = service.dataDir ?? written.dataDir;
  if (namesDataDir(context, flags) && !isSameDirectory(dataDir, written.dataDir)) return written;
  const namesClusterFile = flags['clusterFile'] !== undefined || Boolean(env['CONSENSUS_CLUSTER_FILE']);
  return read({ dataDir, ...(!namesClusterFile && { clusterFile: service.clusterFile }) }, service);
}

/**
 * Like `locateNode`, for a command that uses the data.
 * @throws HS-2921 if the service's data is on a file system that is not mounted.
 * @throws HS-2923 for a copy of a service's file, such as the one of a trial run, because either data may be meant.
 */
export function locateData(context: Context, flags: ConfigurationFlags, offer: MechanismOffer): LocatedNode {
  const located = locateNode(context, flags, offer);
  const service = located.service ?? serviceOfCopy(context, flags, located);
  if (service !== null) checkMounted(mountsOf(context, located));
  return { ...located, service };
}

/** The record of mounts lies beside the cluster file, in the node's only other writable directory. */
export function mountsOf({ environment }: Context, { configuration, dataDir }: LocatedNode): MountCheck {
  const { identity, dataKeyDir, nodeId } = configuration;
  const clusterDir = identity?.clusterFile == null ? undefined : dirname(identity.clusterFile);
  return {
    directories: [dataDir, clusterDir, dataKeyDir].filter((one) => one != null),
    record: clusterDir === undefined ? null : `${clusterDir}/${nodeId}.mounts.json`,
    systemRoot: environment.systemRoot,
  };
}

/**
 * Returns the service that runs the located node from a copy of its configuration. Returns null if there is no such
 * service, or if the operator has named another data directory.
 */
function serviceOfCopy(context: Context, flags: ConfigurationFlags, located: LocatedNode): NodeService | null {
  const file = findConfiguration(context, flags);
  const original = file === null ? null : serviceWithCopyOf(file, context.environment.systemRoot);
  if (original?.dataDir == null) return null;
  if (isSameDirectory(original.dataDir, located.dataDir)) return original;
  if (namesDataDir(context, flags)) return null;
  throw new HyperSyncError(
    codes.ambiguousDataDirectory,
    `${file} leads to ${located.dataDir}, but ${original.unit} runs the same node with its data in ${original.dataDir}.`,
    {
      hint: `For the service's data, pass --config ${original.configurationFile}. For the other, set CONSENSUS_DATA_DIR to ${located.dataDir}.`,
    },
  );
}

function namesDataDir({ environment }: Context, flags: ConfigurationFlags): boolean {
  return flags['dataDir'] !== undefined || Boolean(environment.env['CONSENSUS_DATA_DIR']);
}

/** Whether two paths name the same directory, after symbolic links are resolved. */
export function isSameDirectory(one: string, other: string): boolean {
  const real = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path));
  return real(one) === real(other);
}
