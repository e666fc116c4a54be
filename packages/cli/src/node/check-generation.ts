import { checkDataDirectory, type Host } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { checkOptionalServices } from '../../../runtime/server/src/standalone/optional-services.ts';
import { offerOf, readConfiguration, type ConfigurationFlags } from '../configuration.ts';
import type { Context } from '../context.ts';
import { dataDirOf } from '../../../runtime/server/src/configuration/data-directory.ts';
import { withInstallation } from '../installation.ts';
import { checkCompliance, checkHandshake, checkStart } from '../../../runtime/server/src/configuration/check-start.ts';
import { withoutUnusedPolicy } from '../../../runtime/server/src/configuration/unused-policy.ts';

/** Reads a node's configuration, and checks it and the files that it names against an installation. */
export async function checkedConfiguration(
  context: Context,
  flags: ConfigurationFlags,
  host: Host,
): Promise<NodeConfiguration> {
  const configuration = await withoutUnusedPolicy(context, readConfiguration(context, flags, offerOf(host, context)));
  checkStart(configuration);
  await checkHandshake(configuration);
  await checkCompliance(configuration);
  await checkOptionalServices(configuration, host);
  return configuration;
}

/**
 * Runs the checks of `serve` against a generation that need not be active, and starts nothing. An updater calls it as
 * `serve --check-generation N`, so every later runtime must keep that flag.
 */
export function checkGeneration(context: Context, flags: ConfigurationFlags, generation: string): Promise<number> {
  return withInstallation(context, generation, async (host) => {
    const configuration = await checkedConfiguration(context, flags, host);
    await checkDataDirectory(host, dataDirOf(context, configuration), configuration.nodeId);
    return 0;
  });
}
