import type { Selection } from '@hypersync/api';
import { codes, HyperSyncError } from '@hypersync/base';
import {
  checkNodes,
  requireDistinctKeys,
  requirePublicKeys,
  validateMechanismConfig,
  type Host,
} from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { hasEpochs } from './data-directory.ts';

/**
 * Checks that this node can start with a mechanism. The plugin validates its own configuration.
 * @throws HS-2012 to HS-2016, or HS-2056 if members lack required keys.
 */
export async function checkMechanism(
  host: Host,
  configuration: NodeConfiguration,
  dataDir: string,
  { mechanism, config }: Selection,
): Promise<void> {
  const members = configuration.peers.length + 1;
  const { entry, descriptor } = host.plugin(mechanism);
  // Once the cluster is bootstrapped, its stored membership overrides the configuration file.
  if (!hasEpochs(dataDir)) {
    // The peers of a node that joins may include the member that it replaces. The change that adds it is checked.
    if (configuration.joins) checkNodes(1, entry, host.limits, 'present');
    else checkNodes(members, entry, host.limits);
    requirePublicKeys(descriptor, keylessIn(configuration));
    if (!configuration.joins) requireDistinctKeys(descriptor, keysIn(configuration));
  }
  const [problem] = await validateMechanismConfig(host, mechanism, config, members);
  if (problem === undefined) return;
  const { key, allowed, reason } = problem;
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `${mechanism} rejects protocol.config.${key}: it must be ${allowed} (${reason}).`,
  );
}

function keysIn({ nodeId, publicKey, peers }: NodeConfiguration): readonly { id: string; publicKey: string }[] {
  return [{ id: nodeId, publicKey }, ...peers].map((one) => ({ id: one.id, publicKey: one.publicKey ?? '' }));
}

/** Returns the members without a public key. This node's public key is derived from its signing key. */
function keylessIn({ nodeId, signingKey, peers }: NodeConfiguration): readonly string[] {
  const others = peers.filter(({ publicKey }) => publicKey === null).map(({ id }) => id);
  return signingKey === null ? [nodeId, ...others] : others;
}
