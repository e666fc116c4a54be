import { LIMITS } from '@hypersync/base';
import { connect, type Client } from '@hypersync/client';
import type { NodeConfiguration } from '@hypersync/manifest';
import type { ClientCredentials } from '@hypersync/network';
import { isApiGuarded } from './check-start.ts';
import { findConfiguration, offerOfVendor, readConfiguration, readCredentials } from './configuration.ts';
import { aborted, absolute, wrongUsage, type Context } from './context.ts';
import { readBytes } from './files.ts';
import { Remote } from './remote.ts';

/** Which node a command talks to, and as whom. */
export interface NodeFlags {
  /** Of a node on this host: says everything else. */
  readonly config?: string;
  readonly api?: string;
  /** `host:port,...` of clients' services. */
  readonly clients?: string;
  readonly tokenFile?: string;
  readonly ca?: string;
  /** A client's certificate and its key, as `hypersync certs --clients` makes them. */
  readonly cert?: string;
  readonly key?: string;
}

/**
 * What the flags or the environment name, else the API of the node that is configured here, which its own certificate opens. Throws
 * HS-1002 without either.
 */
export function remoteOf(context: Context, flags: NodeFlags): Remote {
  const { environment } = context;
  const named = flags.api ?? environment.env['HYPERSYNC_API'];
  const configuration = named === undefined ? ownNode(context, flags) : null;
  const address = named ?? configuration?.apiAddress;
  if (address == null)
    throw wrongUsage('Which node? Neither --api nor a configuration with api_address says.', ADDRESSES);
  const isTls = configuration?.tls != null && isApiGuarded(configuration);
  return new Remote({
    api: named === undefined ? `${isTls ? 'https' : 'http'}://${reachable(address)}` : urlOf(named),
    token: textOf(context, flags.tokenFile ?? environment.env['HYPERSYNC_TOKEN_FILE']),
    credentials: credentialsOf(context, flags, configuration),
    interrupted: environment.interrupted,
  });
}

/** Who names no protocol means plain text, which only loopback has. Throws HS-1002. */
function urlOf(named: string): string {
  const url = /^(localhost|127(\.\d{1,3}){3}|\[::1\]):\d+$/.test(named) ? `http://${named}` : named;
  if (/^https?:\/\//i.test(url) && URL.canParse(url)) return url;
  throw wrongUsage(
    `--api ${JSON.stringify(named)} is no URL.`,
    'Write http://host:port, or https://host:port for TLS.',
  );
}

/** Each node that `--api` names, with commas between them. */
export function remotesOf(context: Context, flags: NodeFlags): readonly Remote[] {
  const nodes = flags.api?.split(',').map((api) => ({ ...flags, api })) ?? [flags];
  return nodes.map((node) => remoteOf(context, node));
}

/** The same for the clients' service. */
export function clientOf(context: Context, flags: NodeFlags): Client {
  const { clients } = flags;
  const token = textOf(context, flags.tokenFile ?? context.environment.env['HYPERSYNC_TOKEN_FILE']);
  const configuration = clients === undefined ? ownNode(context, flags) : null;
  const address = configuration?.clientAddress;
  const addresses = clients?.split(',') ?? (address == null ? [] : [reachable(address)]);
  if (addresses.length === 0)
    throw wrongUsage('Which node? Neither --clients nor a configuration with client_address says.', ADDRESSES);
  const credentials = credentialsOf(context, flags, configuration);
  return connect({
    addresses,
    ...(credentials === null ? { insecure: true } : { credentials }),
    ...(token === null ? {} : { token }),
  });
}

/** For one errand: closed after it, and when the process is told to stop. */
export async function withClient<T>(
  context: Context,
  flags: NodeFlags,
  errand: (client: Client) => Promise<T>,
): Promise<T> {
  const client = clientOf(context, flags);
  void aborted(context.environment.interrupted).then(() => client.close());
  try {
    return await errand(client);
  } finally {
    client.close();
  }
}

const ADDRESSES =
  'On the host of a node: --config node.yaml. From elsewhere: --api URL or --clients host:port, with --token-file and --ca.';

/** Of the flags, else of the node that is configured here; null for plain text. Throws HS-1002 for half a certificate. */
function credentialsOf(
  context: Context,
  flags: NodeFlags,
  configuration: NodeConfiguration | null,
): ClientCredentials | null {
  const [certificate, key] = [textOf(context, flags.cert), textOf(context, flags.key)];
  if ((certificate === null) !== (key === null)) throw wrongUsage('--cert and --key go together.');
  const own = configuration === null ? null : readCredentials(configuration);
  const ca = textOf(context, flags.ca) ?? own?.ca;
  if (certificate === null || key === null) return own ?? (ca === undefined ? null : { ca });
  if (ca === undefined) throw wrongUsage('--cert needs --ca: the authority of the cluster.');
  return { ca, certificate, key };
}

/** The configuration of the node on this host; null where there is none. */
export function ownNode(context: Context, flags: NodeFlags): NodeConfiguration | null {
  if (findConfiguration(context, flags) === null) return null;
  return readConfiguration(context, flags.config === undefined ? {} : { config: flags.config }, offerOfVendor(context));
}

/** Who listens everywhere is reached here. */
const reachable = (address: string): string =>
  address.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, '[::1]:');

function textOf({ environment }: Context, path: string | undefined): string | null {
  if (path === undefined || path === '') return null;
  return Buffer.from(readBytes(absolute(environment, path), LIMITS.keyFileBytes))
    .toString()
    .trim();
}
