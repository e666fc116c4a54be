import { existsSync, lstatSync, statSync } from 'node:fs';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { hasSystemCode, isMissingFile } from '@hypersync/base/system-error';
import { checkConfiguration, checkMechanism, configuredSelection, readTokens } from '@hypersync/server/configuration';
import type { NodeConfiguration } from '@hypersync/settings';
import { findConfiguration, offerOf, offerOfVendor } from '../configuration.ts';
import { absolute, usageError, type Context } from '../context.ts';
import { withInstallation } from '../installation.ts';
import { locateNode } from './data-directory/locate.ts';
import { checkGovernable, loneQuorumWarning } from './governance/check-configuration.ts';

/**
 * Checks for anything that would prevent `serve` from starting with a file, or with the environment alone. If the
 * plugin is installed, it validates its own configuration too.
 */
export async function validate(context: Context, file: string | undefined): Promise<number> {
  if (file !== undefined) refuseMechanism(context, file);
  const flags = file === undefined ? {} : { config: file };
  const path = findConfiguration(context, flags);
  if (path === null && context.environment.env['CONSENSUS_NODE_ID'] === undefined)
    throw usageError(
      'No configuration file was given, none exists in the default locations, and CONSENSUS_NODE_ID is not set.',
    );
  const { configuration: written, askedPlugin } = await examine(context, flags);
  const warn = (message: string): void => context.report.warn(message);
  const configuration = await checkConfiguration(written, { host: null, root: context.root, warn });
  checkGovernable(context, configuration);
  const { nodeId: node, protocol, peers } = configuration;
  const members = peers.length + 1;
  const loneQuorum = loneQuorumWarning(context, configuration);
  const warnings = [...(loneQuorum === null ? [] : [loneQuorum]), ...(await checkPolicy(configuration))];
  for (const warning of warnings) warn(warning);
  const body = {
    schemaVersion: 1,
    kind: 'configuration',
    file: path ?? '',
    node,
    mechanism: protocol.type,
    members,
    askedPlugin,
    ...(warnings.length > 0 && { warnings }),
  };
  const mechanism = protocol.type ?? 'a mechanism that has not been selected yet';
  const remark = askedPlugin ? '' : ' The plugin did not check its settings, because it is not installed here.';
  context.report.result(
    { ...body, schemaVersion: 1 },
    `${path ?? 'The configuration'} is valid: node "${node}" is ${members === 1 ? 'the only member' : `one of ${members} members`}, with ${mechanism}.${remark}`,
  );
  return 0;
}

/** @throws HS-1002 if the argument is no file, but the name of a mechanism. */
function refuseMechanism(context: Context, name: string): void {
  if (!offerOfVendor(context).mechanisms.has(name) || existsSync(absolute(context.environment, name))) return;
  throw usageError(
    `"${name}" is a mechanism, but validate takes a node's configuration file.`,
    `To see its settings, run hypersync info ${name}. To see whether it fits your application, run hypersync recommend. To check your own settings, run hypersync validate node.yaml.`,
  );
}

/** Checks the policy file against the node's clients, and returns the warnings about it. */
async function checkPolicy(configuration: NodeConfiguration): Promise<readonly string[]> {
  if (configuration.accessPolicy === undefined) return [];
  const { openApiWarnings, readPolicy, requireListedTokens } = await import('@hypersync/server/policy');
  const policy = await readPolicy(configuration.accessPolicy);
  requireListedTokens(policy, readTokens(configuration) ?? []);
  return configuration.isApiOpen ? openApiWarnings(policy) : [];
}

interface Examined {
  readonly configuration: NodeConfiguration;
  readonly askedPlugin: boolean;
}

async function examine(context: Context, flags: { readonly config?: string }): Promise<Examined> {
  // In a checkout, or before anything is installed, only the vendor's catalog rules apply.
  const alone = (): Examined => ({
    configuration: locateNode(context, flags, offerOfVendor(context)).configuration,
    askedPlugin: false,
  });
  if (context.environment.anchor === null || context.root === null) return alone();
  try {
    return await withInstallation(context, undefined, async (host) => {
      const { configuration, dataDir } = locateNode(context, flags, offerOf(host, context));
      checkDataDir(dataDir);
      const selection = configuredSelection(configuration);
      if (selection !== null) await checkMechanism(host, configuration, dataDir, selection);
      return { configuration, askedPlugin: selection !== null };
    });
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.notInstalled) return alone();
    throw thrown;
  }
}

/** The directory need not exist, because the node creates it. A user who may not look at it learns nothing here. */
function checkDataDir(dataDir: string): void {
  if (existsSync(dataDir)) {
    if (statSync(dataDir).isDirectory()) return;
    throw new HyperSyncError(codes.invalidConfiguration, `The data directory ${dataDir} is not a directory.`, {
      hint: 'Move that file away, or correct data_dir.',
    });
  }
  if (isBrokenLink(dataDir))
    throw new HyperSyncError(codes.invalidConfiguration, `The data directory ${dataDir} is a broken link.`, {
      hint: 'Mount the volume that the link points to, or correct data_dir.',
    });
}

function isBrokenLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink() && statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ELOOP')) return true;
    if (isMissingFile(thrown) || hasSystemCode(thrown, 'EACCES')) return false;
    throw thrown;
  }
}
