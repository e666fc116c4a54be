/** @file Creates and serves a node in an application's process, from options or from a member's `node.yaml`. */
import { resolve } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { EMBEDDED_SITE } from '@hypersync/base/steps';
import {
  CREATE_NODE_OPTIONS,
  createNode as createFromOptions,
  type CreateNodeOptions,
  type Host,
  type NewNode,
  type Node,
} from '@hypersync/host';
import {
  embeddedNodeOptions,
  embeddedServeOptions,
  serveEmbeddedNode,
  type NodeServices,
  type ServeOptions,
} from '@hypersync/server';
import { readNodeConfiguration, type NodeConfiguration } from '@hypersync/settings';
import { catalogOfHost } from '../catalog.ts';
import { backupPathsOf } from '../commands/backups/paths.ts';
import { offerOf, settingSources } from '../configuration.ts';
import { offer } from '../offer.ts';

/** Options that come from a member's configuration file. Those that are given as well override the file. */
export type WithConfigFile<Options> = Partial<Options> & {
  readonly host: Host;
  /** The path of the member's `node.yaml`, as `hypersync certs` writes it. */
  readonly configFile: string;
};

const CREATE_OPTIONS = { configFile: 'string?', ...CREATE_NODE_OPTIONS };

const CREATE_OPTIONS_WITH_FILE: OptionRules<WithConfigFile<CreateNodeOptions>> = {
  ...CREATE_NODE_OPTIONS,
  configFile: 'string',
  nodeId: 'string?',
  bindAddress: 'string?',
  peers: 'array?',
  mechanism: 'string?',
  dataDir: 'string?',
  credentials: 'object|null?',
};

const SERVE_OPTIONS: OptionRules<ServeOptions & { configFile?: string }> = {
  host: 'object',
  configFile: 'string?',
  clientAddress: 'string?',
  apiAddress: 'string?',
  credentials: 'object|null',
  tokens: 'array?',
  policy: 'string?',
  auditDir: 'string?',
  personalData: 'object?',
  log: 'object?',
};

/**
 * Creates one member of a networked cluster.
 *
 * @throws HS-1004, HS-1007 or HS-2202 if `configFile`, or a file that it names, is unreadable or invalid.
 * @throws From `start`: HS-2012 to HS-2016 if the installation or the mechanism does not allow this cluster, HS-2026 if
 * the data directory is in use, HS-2051 if it belongs to another node or state machine, and HS-22xx if the node cannot
 * listen.
 */
export function createNode(options: CreateNodeOptions | WithConfigFile<CreateNodeOptions>): NewNode {
  checkOptions('createNode', options, hasFile(options) ? CREATE_OPTIONS_WITH_FILE : CREATE_OPTIONS);
  if (!hasFile(options)) return createFromOptions({ ...options, site: EMBEDDED_SITE });
  const { configFile, ...given } = options;
  const configured = embeddedNodeOptions(readFile(options), configFile, given);
  return createFromOptions({ ...configured, ...withoutUndefined(given), site: EMBEDDED_SITE });
}

/**
 * Serves the client port, the REST API and the dashboard for a node that has been started in this process. If it
 * throws, nothing stays open.
 *
 * @throws HS-2312 if the API would listen beyond loopback without TLS.
 * @throws HS-1007 or HS-1104 if the policy or `configFile` is invalid.
 * @throws The error of a listener that cannot be opened.
 */
export async function serveNode(
  node: Node,
  options: ServeOptions | WithConfigFile<ServeOptions>,
): Promise<NodeServices> {
  checkOptions('serveNode', options, { ...SERVE_OPTIONS, ...(hasFile(options) && { credentials: 'object|null?' }) });
  const catalog = catalogOfHost(offer(), options.host);
  if (!hasFile(options)) return serveEmbeddedNode(node, options, catalog);
  const configuration = readFile(options);
  if (configuration.nodeId !== node.id)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${options.configFile} configures node "${configuration.nodeId}", but this is node "${node.id}".`,
      { hint: 'Pass the same file to createNode() and serveNode().' },
    );
  const configured = embeddedServeOptions(configuration, options.configFile, options);
  const backupStatusFile = backupPathsOf(options.configFile).status;
  return serveEmbeddedNode(node, { ...configured, backupStatusFile, ...withoutUndefined(options) }, catalog);
}

function hasFile<Options>(options: Options | WithConfigFile<Options>): options is WithConfigFile<Options> {
  return (options as { configFile?: unknown } | null | undefined)?.configFile !== undefined;
}

/** Reads the file as `hypersync serve` does. The process's variables belong to the application, so none applies. */
function readFile({ host, configFile }: WithConfigFile<unknown>): NodeConfiguration {
  const sources = settingSources({ env: {}, cwd: process.cwd() }, resolve(configFile), {});
  return readNodeConfiguration(sources, offerOf(host, { environment: { catalog: offer } }));
}

function withoutUndefined<Options extends object>(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Options;
}
