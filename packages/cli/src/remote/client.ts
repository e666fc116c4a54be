/** @file Connects to the client services. Commands that use only the REST API do not load it, or gRPC. */
import { connect, type Client, type ConnectOptions } from '@hypersync/client';
import { isRereadable } from '@hypersync/network';
import type { NodeConfiguration } from '@hypersync/settings';
import { aborted, absolute, integerFlag, usageError, type Context } from '../context.ts';
import { credentialsOf, noNode, ownNode, reachable, tokenOf, type NodeFlags } from './endpoints.ts';

/** Connects to the client services named by `--clients`, or else to that of the locally configured node. */
export function clientOf(context: Context, flags: NodeFlags): Client {
  const { clients } = flags;
  const token = tokenOf(context, flags);
  const configuration = clients === undefined || flags.config !== undefined ? ownNode(context, flags) : null;
  const address = configuration?.clientAddress;
  const addresses = clients?.split(',').map(withoutScheme) ?? (address == null ? [] : [reachable(address)]);
  if (addresses.length === 0) throw noNode(configuration, 'neither --clients nor a configuration with client_address');
  const credentials = credentialsOf(context, flags, configuration);
  if (credentials === null && /(^|,)https:/i.test(clients ?? ''))
    throw usageError('An https:// endpoint requires --ca, the CA certificate of the cluster.');
  return connect({
    addresses,
    ...(credentials === null
      ? { insecure: true }
      : (credentialFilesOf(context, flags, configuration) ?? { credentials })),
    ...(token === null ? {} : { token }),
    ...(flags.faulty !== undefined && { faulty: integerFlag(flags.faulty, '--faulty', { least: 0 }) }),
  });
}

/** Users of etcdctl write an endpoint as a URL. */
const withoutScheme = (endpoint: string): string => endpoint.replace(/^https?:\/\/([^/]*)\/?$/i, '$1');

/** Runs a task with a client, which is closed afterwards or when the process is interrupted. */
export async function withClient<T>(
  context: Context,
  flags: NodeFlags,
  task: (client: Client) => Promise<T>,
): Promise<T> {
  const client = clientOf(context, flags);
  void aborted(context.environment.interrupted).then(() => client.close());
  try {
    return await task(client);
  } finally {
    client.close();
  }
}

/** Returns the files that `credentialsOf` has read, so that a client follows them; null if one of them is a pipe. */
function credentialFilesOf(
  { environment }: Context,
  { ca, cert, key }: NodeFlags,
  configuration: NodeConfiguration | null,
): Pick<ConnectOptions, 'credentialFiles'> | null {
  const own = configuration?.tls;
  const authority = ca ? absolute(environment, ca) : own!.ca;
  const credentialFiles =
    cert && key
      ? { ca: authority, certificate: absolute(environment, cert), key: absolute(environment, key) }
      : { ...own, ca: authority };
  return Object.values(credentialFiles).every(isRereadable) ? { credentialFiles } : null;
}
