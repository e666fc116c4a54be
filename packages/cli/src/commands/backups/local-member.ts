import { readCredentials } from '@hypersync/server/configuration';
import { usageError, type Context } from '../../context.ts';
import { ownNode, type NodeFlags } from '../../remote/endpoints.ts';
import { findBackupPaths, type BackupPaths } from './paths.ts';

/** @throws HS-1002 if this host has no node. */
export function requireBackupPaths(context: Context, flags: NodeFlags): BackupPaths {
  const paths = findBackupPaths(context, flags);
  if (paths !== null && ownNode(context, flags) !== null) return paths;
  throw usageError(
    'Scheduled backups belong to a member, and no configuration file of one was found.',
    'Run the command on the host of a member, as root or with --config node.yaml. To read backups elsewhere, pass --from.',
  );
}

/** Returns the CA certificate of this host's node; an empty text if there is none. */
export function authorityOf(context: Context, flags: NodeFlags): string {
  const configuration = ownNode(context, flags);
  return (configuration && readCredentials(configuration)?.ca) ?? '';
}
