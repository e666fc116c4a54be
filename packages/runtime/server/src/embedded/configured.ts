/** @file Translates a member's configuration file into the options of an embedded node. */
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import type { CreateNodeOptions } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { checkStart, readTokens } from '../configuration/check-start.ts';
import { bootstrapMembersOf, readCredentials } from '../configuration/key-files.ts';
import { nodeOptions } from '../standalone/options.ts';
import type { EmbeddedServeOptions, ServeOptions } from './options.ts';

/**
 * Returns the options of `createNode` that the file at `path` gives.
 *
 * @param given The caller's options, which may supply what the file lacks.
 * @throws HS-1004, HS-1007 or HS-2202 if an embedded node cannot start with the file.
 */
export function embeddedNodeOptions(
  configuration: NodeConfiguration,
  path: string,
  given: Partial<CreateNodeOptions> & Pick<CreateNodeOptions, 'host'>,
): CreateNodeOptions {
  checkEmbeddable(configuration, path);
  const { protocol } = configuration;
  const dataDir = given.dataDir ?? configuration.dataDir;
  const mechanism = given.mechanism ?? protocol.type;
  if (dataDir === null) throw invalid(`${path} names no data directory.`, 'Set data_dir, or pass dataDir.');
  if (mechanism === null) throw invalid(`${path} names no mechanism.`, 'Set protocol.type, or pass mechanism.');
  return {
    ...nodeOptions(given.host, configuration, dataDir, process.env),
    ...bootstrapMembersOf(configuration),
    mechanism,
    config: protocol.config,
    credentials: readCredentials(configuration),
  };
}

/**
 * Returns the options of `serveNode` that the file at `path` gives.
 *
 * @throws HS-1004, HS-1007 or HS-2202 if an embedded node cannot start with the file.
 */
export function embeddedServeOptions(
  configuration: NodeConfiguration,
  path: string,
  given: Partial<ServeOptions> & Pick<ServeOptions, 'host'>,
): EmbeddedServeOptions {
  checkEmbeddable(configuration, path);
  const { clientAddress, apiAddress, accessPolicy, dataDir } = configuration;
  const isApiOpen = configuration.isApiOpen && given.tokens === undefined;
  const tokens = readTokens(configuration) ?? (isApiOpen ? null : []);
  return {
    host: given.host,
    credentials: readCredentials(configuration),
    isApiOpen,
    ...(clientAddress !== null && { clientAddress }),
    ...(apiAddress !== null && { apiAddress }),
    ...(tokens !== null && { tokens }),
    ...(accessPolicy !== undefined && { policy: readUserText(accessPolicy, LIMITS.configBytes) }),
    ...(dataDir !== null && { auditDir: join(dataDir, 'audit') }),
  };
}

/** Checks the files as `hypersync serve` does, and refuses the settings that only that command honors. */
function checkEmbeddable(configuration: NodeConfiguration, path: string): void {
  const isSet = {
    etcd_address: configuration.etcdAddress !== undefined,
    traces_endpoint: configuration.tracesEndpoint !== null,
    log_level: configuration.logLevel !== 'info',
    personal_data: configuration.personalData !== undefined,
    multi_signatures: configuration.multiSignatures !== undefined,
    audit: configuration.audit !== undefined,
    'security.recovery_admin': configuration.recoveryAdmin !== undefined,
  };
  const unusable = Object.entries(isSet).flatMap(([key, set]) => (set ? key : []));
  if (unusable.length > 0)
    throw invalid(
      `${path} sets ${unusable.join(' and ')}, which only hypersync serve honors.`,
      'Remove that from the file. For logging and personal data, pass log and personalData to serveNode.',
    );
  const unnamed = configuration.peers.find(({ isUnnamed }) => isUnnamed);
  if (unnamed !== undefined)
    throw invalid(`${path} gives the peer at ${unnamed.address} no ID.`, 'Set its "id" to the node_id of that member.');
  checkStart(configuration);
}

function invalid(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidConfiguration, message, { hint });
}
