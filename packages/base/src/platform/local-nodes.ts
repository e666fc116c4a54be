/** @file Finds the nodes that run from an installation on this host. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { listProcesses, openFilesOf } from './processes.ts';

/** The paths in the shipped systemd units, which the Compose project uses too. */
export const UNITS_ROOT = '/var/lib/hypersync';
const UNITS_DATA = '/var/lib/hypersync-nodes';

const RUNTIME_PATH = /(^|\/)(current|generations\/\d+)\/runtime\//;

/** Returns the folders in which the nodes of an installation have their data directories by default. */
export function dataFoldersOf(root: string): readonly string[] {
  return [`${root}/nodes`, ...(root === UNITS_ROOT ? [UNITS_DATA] : [])];
}

/**
 * Returns the directories in which this installation's `serve` processes hold a lock file. Every release locks its data
 * directory, so this finds it however it was configured. Processes that this user may not inspect are left out.
 */
export function runningDataDirs(root: string): readonly string[] {
  return nodeProcesses(root)
    .flatMap(openFilesOf)
    .filter((path) => path.endsWith('/lock'))
    .map((path) => dirname(path));
}

/** Returns the IDs of this installation's `serve` processes. */
export function nodeProcesses(root: string): readonly number[] {
  const roots = existsSync(root) ? [root, realpathSync(root)] : [root];
  return listProcesses()
    .filter((one) => one.hasArgument('serve') && roots.some((path) => one.hasArgumentFrom(`${path}/`, RUNTIME_PATH)))
    .map(({ pid }) => pid);
}
