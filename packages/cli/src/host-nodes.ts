/** @file Finds the nodes that this host runs as services. */
import { accessSync, constants, existsSync, readdirSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { absolute, usageError } from './context.ts';
import type { Environment } from './environment.ts';
import { quotedList } from './report.ts';

/** The directory that holds the configuration of this host's nodes. */
export const CONFIG_ROOT = '/etc/hypersync';
/** The file in a node's folder that records its enrollment by `init` or `join`. */
export const ENROLLMENT_FILE = 'enrollment.json';

/** Returns the names of the services whose directory has this file, as far as this user can tell. */
export function serviceNames(file: string): readonly string[] {
  return directories().filter((name) => existsSync(`${CONFIG_ROOT}/${name}/${file}`));
}

/**
 * Returns the path of the configuration file. An explicitly named file must exist; the default locations are optional.
 * The last of them is that of the host's service, if it has exactly one.
 */
export function findConfiguration(
  { environment }: { readonly environment: Pick<Environment, 'env' | 'cwd'> },
  { config, nodeId }: { readonly config?: string; readonly nodeId?: unknown },
): string | null {
  const { env } = environment;
  const named = config ?? env['CONSENSUS_CONFIG'];
  if (named !== undefined && named !== '') return absolute(environment, named);
  const home = env['XDG_CONFIG_HOME'] ?? `${env['HOME'] ?? ''}/.config`;
  const usual = [`${home}/hypersync/node.yaml`, `${CONFIG_ROOT}/node.yaml`].find((path) => existsSync(path));
  if (usual !== undefined) return usual;
  // A node that is described by variables or flags alone must not inherit the settings of a service.
  if ((nodeId ?? env['CONSENSUS_NODE_ID'] ?? '') !== '') return null;
  const [only, ...others] = serviceNames('node.yaml');
  return only === undefined || others.length > 0 ? null : `${CONFIG_ROOT}/${only}/node.yaml`;
}

/** Says why no service's configuration was found; null if the host has no service. */
export function explainMissingNode(): HyperSyncError | null {
  const configured = serviceNames('node.yaml');
  if (configured.length > 1)
    return usageError(
      `This host has several nodes: ${quotedList(configured)}.`,
      `Choose one with --config ${CONFIG_ROOT}/NAME/node.yaml.`,
    );
  const [waiting] = serviceNames(ENROLLMENT_FILE);
  if (waiting !== undefined)
    return new HyperSyncError(codes.notFounded, `Node "${waiting}" has not started, because it has no cluster yet.`, {
      hint: 'The nodes start by themselves when the last founder has joined, unless this one was removed. sudo hypersync join --wait tells which. If init or join was interrupted, repeat it.',
    });
  const closed = directories().find((name) => !mayEnter(`${CONFIG_ROOT}/${name}`));
  if (closed === undefined) return null;
  return usageError(
    `This user may not read the files of the host's node in ${CONFIG_ROOT}/${closed}.`,
    'Run the command with sudo. Or get credentials from hypersync clients issue, and pass --ca, --cert and --key with --clients HOST:7100 or --api https://HOST:8000.',
  );
}

function directories(): readonly string[] {
  try {
    const entries = readdirSync(CONFIG_ROOT, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory() || entry.isSymbolicLink()).map(({ name }) => name);
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ENOENT', 'EACCES', 'ENOTDIR')) return [];
    throw thrown;
  }
}

function mayEnter(directory: string): boolean {
  try {
    accessSync(`${directory}/.`, constants.F_OK);
    return true;
  } catch (thrown) {
    return !hasSystemCode(thrown, 'EACCES');
  }
}
