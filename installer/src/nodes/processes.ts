import { nodeProcesses } from '@hypersync/base/local-nodes';
import { launchOf, uptimeOf, type Launch } from '@hypersync/base/platform';

export { runningDataDirs } from '@hypersync/base/local-nodes';

/** Returns how each of this installation's `serve` processes was started, as far as this user may inspect them. */
export function nodeLaunches(root: string): readonly Launch[] {
  return nodeProcesses(root).flatMap((pid) => launchOf(pid) ?? []);
}

/** Returns how long each of this installation's `serve` processes has been running, in ms. */
export function nodeUptimes(root: string): readonly number[] {
  return nodeProcesses(root).flatMap((pid) => uptimeOf(pid) ?? []);
}
