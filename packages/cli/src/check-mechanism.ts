import type { Selection } from '@hypersync/api';
import { codes, HyperSyncError } from '@hypersync/base';
import { checkNodes, demandKeys, judgeConfig, type Host } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/manifest';
import { hasEpochs } from './data-directory.ts';

/**
 * Refuses a mechanism that would keep this node from starting; the plugin itself judges its configuration. Throws HS-2012 to HS-2016,
 * and HS-2056 for members without keys.
 */
export async function checkMechanism(
  host: Host,
  configuration: NodeConfiguration,
  dataDir: string,
  { mechanism, config }: Selection,
): Promise<void> {
  const members = configuration.peers.length + 1;
  const { entry, descriptor } = host.plugin(mechanism);
  // A cluster that was founded has the members that it has, whatever the file says.
  if (!hasEpochs(dataDir)) {
    checkNodes(members, entry, host.limits);
    demandKeys(descriptor, keylessIn(configuration));
  }
  const [problem] = await judgeConfig(host, mechanism, config, members);
  if (problem === undefined) return;
  const { key, allowed, reason } = problem;
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `${mechanism} refuses protocol.config.${key}: allowed is ${allowed} (${reason}).`,
  );
}

/** This node's public key follows from its private one. */
function keylessIn({ nodeId, signingKey, peers }: NodeConfiguration): readonly string[] {
  const others = peers.filter(({ publicKey }) => publicKey === null).map(({ id }) => id);
  return signingKey === null ? [nodeId, ...others] : others;
}
