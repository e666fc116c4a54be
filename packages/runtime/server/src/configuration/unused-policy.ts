import { isHyperSyncError } from '@hypersync/base';
import { hasAdoptedSecurity } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import type { Context } from '../../../../cli/src/context.ts';
import { dataDirOf, hasEpochs } from './data-directory.ts';
import { plain } from '../../../../cli/src/report.ts';

/** Drops a missing or invalid policy file from the configuration of a member whose cluster no longer uses it. */
export async function withoutUnusedPolicy(
  context: Context,
  configuration: NodeConfiguration,
): Promise<NodeConfiguration> {
  const { accessPolicy, ...rest } = configuration;
  if (accessPolicy === undefined) return configuration;
  try {
    await (await import('../policy/policy-file.ts')).readPolicy(accessPolicy);
    return configuration;
  } catch (thrown) {
    const dataDir = dataDirOf(context, configuration);
    if (!isHyperSyncError(thrown) || !hasEpochs(dataDir) || !(await hasAdoptedSecurity(dataDir, rest.nodeId)))
      throw thrown;
    const advice = 'The cluster decides the policy, so remove access_policy_file.';
    context.report.note(plain(`Warning: ${thrown.message} ${advice}`));
    return rest;
  }
}
