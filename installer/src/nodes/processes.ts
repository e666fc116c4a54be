import { existsSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { launchOf, listProcesses, openFilesOf, uptimeOf, type Launch } from '@hypersync/base/platform';

const RUNTIME_PATH = /(^|\/)(current|generations\/\d+)\/runtime\//;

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

/** Returns how each of this installation's `serve` processes was started, as far as this user may inspect them. */
export function nodeLaunches(root: string): readonly Launch[] {
  return nodeProcesses(root).flatMap((pid) => launchOf(pid) ?? []);
}

/** Returns how long each of this installation's `serve` processes has been running, in ms. */
export function nodeUptimes(root: string): readonly number[] {
  return nodeProcesses(root).flatMap((pid) => uptimeOf(pid) ?? []);
}

function nodeProcesses(root: string): readonly number[] {
  const roots = existsSync(root) ? [root, realpathSync(root)] : [root];
  return listProcesses()
    .filter((one) => one.hasArgument('serve') && roots.some((path) => one.hasArgumentFrom(`${path}/`, RUNTIME_PATH)))
    .map(({ pid }) => pid);
}
