import { existsSync, readdirSync } from 'node:fs';
import { codes, HyperSyncError, shellWord } from '@hypersync/base';
import { dataDirOf, hasEpochs } from '@hypersync/server/configuration';
import { readConfiguration, uncheckedOffer, type ConfigurationFlags } from '../../configuration.ts';
import type { Context } from '../../context.ts';
import { isSameDirectory, type LocatedNode } from './locate.ts';

/**
 * Looks for the data of a run by hand, in the directory that the service's unit overrides. The service cannot move it,
 * and a copy would leave a second log with this member's votes. Returns a warning if the service has data of its own.
 *
 * @throws HS-2922 if the service would start without that data.
 */
export function checkLeftBehind(context: Context, flags: ConfigurationFlags, node: LocatedNode): string | null {
  const { service, dataDir, configuration } = node;
  if (service === null) return null;
  const environment = { ...context.environment, env: { ...context.environment.env, CONSENSUS_DATA_DIR: '' } };
  const ofFile = readConfiguration({ ...context, environment }, { ...flags, dataDir: null }, uncheckedOffer(context));
  const other = dataDirOf(context.root, ofFile);
  if (isSameDirectory(other, dataDir) || !mayHoldEpochs(other)) return null;

  // The audit log and the cluster file outlast a wipe, after which the node must rejoin and not take older data.
  const clusterFile = service.clusterFile === null ? undefined : configuration.identity?.clusterFile;
  const hasRun = hasEpochs(dataDir) || existsSync(`${dataDir}/audit`) || existsSync(clusterFile ?? '');
  if (hasRun) return `${other} holds data of an earlier run, which is not used. This node's data is in ${dataDir}.`;
  const [from, to] = [other, dataDir].map(shellWord);
  throw new HyperSyncError(
    codes.dataLeftBehind,
    `${other} holds data of node "${configuration.nodeId}", but ${service.unit} would start empty in ${dataDir}.`,
    {
      hint: `To keep the data, run as root: mv ${from}/* ${to}/ && chown -R hypersync: ${to}. To start empty, delete ${other}. Then run: systemctl start ${service.unit}`,
    },
  );
}

/** A run by root leaves a directory that the service cannot read. */
function mayHoldEpochs(dataDir: string): boolean {
  try {
    return readdirSync(`${dataDir}/epochs`).length > 0;
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code === 'EACCES' && existsSync(dataDir);
  }
}
