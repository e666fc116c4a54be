/** @file The steps before a node starts. A service repeats them while they fail, so they hold no port or lock. */
import { codes, errorFrom } from '@hypersync/base';
import { lockDataFolder, type Host, type Log } from '@hypersync/host';
import { checkConfiguration, listenAddressesOf } from '@hypersync/server/configuration';
import type { NodeConfiguration } from '@hypersync/settings';
import { checkLeftBehind } from '../commands/data-directory/left-behind.ts';
import { locateData, mountsOf, type LocatedNode } from '../commands/data-directory/locate.ts';
import { becomeOwnerOf } from '../commands/data-directory/owner.ts';
import { offerOf, type ConfigurationFlags } from '../configuration.ts';
import type { Context } from '../context.ts';
import { checkMounted, recordMounts } from './mounts.ts';
import { tryListening } from './try-listening.ts';

interface CheckOptions {
  readonly host: Host;
  /** Whether the process is a service, which waits for what is missing. */
  readonly isManaged: boolean;
  readonly warn: (message: string) => void;
}

/**
 * Checks that the node can start, and returns it with its configuration. If root starts a service's node by hand, this
 * function also switches the process to the service's user for good, so that the service can open the node's new files.
 */
export async function prepareNode(
  context: Context,
  flags: ConfigurationFlags,
  { host, isManaged, warn }: CheckOptions,
): Promise<LocatedNode> {
  const node = locateData(context, flags, offerOf(host, context));
  if (isManaged && node.service === null) checkMounted(mountsOf(context, node));
  const leftBehind = checkLeftBehind(context, flags, node);
  if (leftBehind !== null) warn(leftBehind);
  if (node.service !== null && !isManaged) becomeOwnerOf(node.dataDir, node.service.unit);
  const configuration = await checkConfiguration(node.configuration, { host, root: context.root, warn });
  if (isManaged) await checkResources(host, configuration, node.dataDir);
  return { ...node, configuration };
}

async function checkResources({ limits }: Host, configuration: NodeConfiguration, dataDir: string): Promise<void> {
  if (limits.refusal?.code === codes.clusterLicenseRequired) throw limits.refusal;
  for (const address of listenAddressesOf(configuration)) await tryListening(address);
  const unlock = await lockDataFolder(dataDir);
  unlock();
}

/** Records the mounts that a service has started with. A failure is logged, because the node works without it. */
export function rememberMounts(context: Context, node: LocatedNode, log: Log): void {
  try {
    recordMounts(mountsOf(context, node));
  } catch (thrown) {
    const problem = errorFrom(thrown).message;
    log.warn({ event: 'mounts.unrecorded' }, `The node cannot record on which mounts its directories are: ${problem}`);
  }
}
