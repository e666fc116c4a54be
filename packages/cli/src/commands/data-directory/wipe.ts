import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { asOwnerOf } from '@hypersync/base/foreign-folder';
import { pathExists } from '@hypersync/base/platform';
import { clusterFileOf, forgetCluster, readClusterFile, wipeNode, type WipeOptions } from '@hypersync/host';
import { offerOf, type ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { withInstallation } from '../../installation.ts';
import { plain } from '../../report.ts';
import { locateData } from './locate.ts';
import { requireOwnerOf } from './owner.ts';

export interface WipeFlags extends ConfigurationFlags {
  readonly force?: boolean;
  readonly forgetCluster?: boolean;
}

/** Destroys the data and the data keys of a stopped node. */
export function wipe(context: Context, flags: WipeFlags): Promise<number> {
  return withInstallation(context, undefined, async (host) => {
    const { configuration, dataDir } = locateData(context, flags, { ...offerOf(host, context), acceptsAny: true });
    const { nodeId, identity } = configuration;
    const { force = false, forgetCluster: forgets = false } = flags;
    const keyDir = configuration.dataKeyDir ?? join(dataDir, 'personal-data');
    // The keys may be on another volume, which outlives the data directory.
    const exists = pathExists(join(dataDir, 'epochs')) || pathExists(join(keyDir, 'keys'));
    if (!exists && !(force && forgets))
      throw new HyperSyncError(codes.invalidEpoch, `${dataDir} is not the data directory of a node.`, {
        hint: 'If the node runs with --data-dir, and not as the service hypersync@NAME, pass the same --data-dir here.',
      });

    const { hadKeys } = exists ? await wipeAsOwner({ nodeId, dataDir, keyDir, force }) : { hadKeys: false };
    const path = clusterFileOf({ dataDir, ...identity });
    const clusterFile = path !== undefined && pathExists(path) ? path : null;
    if (forgets && clusterFile !== null) await forgetAsOwner(clusterFile);
    const { found, forgotten } = await asOwnerOf(dirname(clusterFile ?? '/'), () =>
      readClusterFile(clusterFile ?? undefined),
    );
    const hasForgotten = forgets || (found === null && forgotten !== null);

    const lines = [
      exists
        ? `The data of node "${nodeId}" in ${dataDir} is deleted. Its audit log is kept.`
        : `There is no data in ${dataDir}.`,
      ...(hadKeys ? [`Its data keys in ${keyDir} are destroyed.`] : []),
      clusterFileText(clusterFile, hasForgotten),
    ];
    const facts = {
      node: nodeId,
      dataDir,
      keyDir: hadKeys ? keyDir : null,
      clusterFile: hasForgotten ? null : clusterFile,
    };
    context.report.result({ schemaVersion: 1, kind: 'wiped', ...facts }, lines.map(plain).join('\n'));
    return 0;
  });
}

async function wipeAsOwner(options: WipeOptions): Promise<{ readonly hadKeys: boolean }> {
  using _ = requireOwnerOf(options.dataDir);
  return await wipeNode(options);
}

async function forgetAsOwner(path: string): Promise<void> {
  using _ = requireOwnerOf(dirname(path));
  await forgetCluster(path);
}

function clusterFileText(path: string | null, hasForgotten: boolean): string {
  if (path === null) return 'No cluster file was found. If the node has one elsewhere, name it with --cluster-file.';
  if (hasForgotten) return 'It has forgotten its cluster.';
  return `It remembers its cluster in ${path}. To use it for another cluster, add --forget-cluster.`;
}
