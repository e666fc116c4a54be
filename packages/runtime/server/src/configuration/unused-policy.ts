import { isHyperSyncError } from '@hypersync/base';
import { hasAdoptedSecurity } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { hasEpochs } from './data-directory.ts';

/** Drops a missing or invalid policy file from the configuration of a member whose cluster no longer uses it. */
export async function withoutUnusedPolicy(
  configuration: NodeConfiguration,
  dataDir: string,
  warn: (message: string) => void,
): Promise<NodeConfiguration> {
  const { accessPolicy, ...rest } = configuration;
  if (accessPolicy === undefined) return configuration;
  try {
    await (await import('../policy/policy-file.ts')).readPolicy(accessPolicy);
    return configuration;
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || !hasEpochs(dataDir) || !(await hasAdoptedSecurity(dataDir, rest.nodeId)))
      throw thrown;
    const advice = 'The cluster decides the policy, so remove access_policy_file.';
    warn(`${thrown.message} ${advice}`);
    return rest;
  }
}
