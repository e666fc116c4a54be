import { existsSync, readdirSync } from 'node:fs';
import { codes, HyperSyncError, shellWord } from '@hypersync/base';
import { hasSystemCode, isMissingFile } from '@hypersync/base/system-error';
import { dataDirOf, hasEpochs } from '@hypersync/server/configuration';
import { readConfiguration, uncheckedOffer, type ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { cannotRead } from '../../files/system-errors.ts';
import { isSameDirectory, type LocatedNode } from './locate.ts';

/**
 * Looks for data that an operator has left behind by running the node by hand. Such a run uses the data directory of
 * the configuration file, which the service's unit overrides. The service may not move that data, and a copy would
 * leave a second log with this member's votes.
 *
 * @returns A warning if there is such data but the service has run before, and null if there is nothing to report.
 * @throws HS-2922 if the service would start without that data, HS-1004 if an I/O error hides whether there is any.
 */
export function checkLeftBehind(context: Context, flags: ConfigurationFlags, node: LocatedNode): string | null {
  const { service, dataDir, configuration } = node;
  if (service === null) return null;
  const environment = { ...context.environment, env: { ...context.environment.env, CONSENSUS_DATA_DIR: '' } };
  const ofFile = readConfiguration({ ...context, environment }, { ...flags, dataDir: null }, uncheckedOffer(context));
  const other = dataDirOf(context.root, ofFile);
  if (isSameDirectory(other, dataDir)) return null;
  const contents = inspect(other);
  if (contents.kind === 'no-data') return null;

  // The audit log and the cluster file outlast a wipe, after which the node must rejoin and not take older data.
  const clusterFile = service.clusterFile === null ? undefined : configuration.identity?.clusterFile;
  const hasClusterFile = clusterFile != null && existsSync(clusterFile);
  if (hasEpochs(dataDir) || existsSync(`${dataDir}/audit`) || hasClusterFile) {
    const finding = contents.kind === 'data' ? 'holds' : 'cannot be read, and may hold';
    return `${other} ${finding} data of an earlier run, which is not used. This node's data is in ${dataDir}.`;
  }
  if (contents.kind === 'unreadable') throw contents.error;
  const [from, to] = [other, dataDir].map(shellWord);
  throw new HyperSyncError(
    codes.dataLeftBehind,
    `${other} holds data of node "${configuration.nodeId}", but ${service.unit} would start empty in ${dataDir}.`,
    {
      hint: `To keep the data, run as root: mv ${from}/* ${to}/ && chown -R hypersync: ${to}. To start empty, delete ${other}. Then run: systemctl start ${service.unit}`,
    },
  );
}

type Contents = { readonly kind: 'data' | 'no-data' } | { readonly kind: 'unreadable'; readonly error: HyperSyncError };

function inspect(dataDir: string): Contents {
  const epochs = `${dataDir}/epochs`;
  try {
    return { kind: readdirSync(epochs).length > 0 ? 'data' : 'no-data' };
  } catch (thrown) {
    if (isMissingFile(thrown)) return { kind: 'no-data' };
    // A run by root leaves a directory that the service can see but not list. If the service cannot even see the
    // directory, as below a private home, nothing suggests that the directory exists.
    if (hasSystemCode(thrown, 'EACCES')) return { kind: existsSync(dataDir) ? 'data' : 'no-data' };
    return { kind: 'unreadable', error: cannotRead(epochs, thrown) };
  }
}
