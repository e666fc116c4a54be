import { codes, HyperSyncError } from '@hypersync/base';
import { hostOf, isLoopback, portOf } from './address.ts';
import { isExempt } from './no-proxy.ts';
import { secretOf, type Secret } from './secret.ts';

/** Environment variables, by name. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** An HTTP proxy. Its credentials are kept apart from its address, so that printing it reveals nothing. */
export interface HttpProxy {
  /** The environment variable that named the proxy. */
  readonly variable: string;
  /** Whether the connection to the proxy itself uses TLS. */
  readonly secure: boolean;
  readonly host: string;
  readonly port: number;
  /** The value of the Proxy-Authorization header. */
  readonly authorization: Secret | null;
}

/** In curl's order of precedence. As in curl and npm, HTTP_PROXY does not apply to HTTPS. */
const PROXY_VARIABLES = ['https_proxy', 'HTTPS_PROXY', 'all_proxy', 'ALL_PROXY'];
const NO_PROXY_VARIABLES = ['no_proxy', 'NO_PROXY'];

/** The port that curl assumes for a proxy that has neither a scheme nor a port. */
const BARE_HOST_PORT = 1080;

/**
 * Selects the proxy for a URL, or returns null for a direct connection. Loopback addresses never use a proxy.
 * @throws HS-1420 if the proxy that applies is malformed or unsupported.
 */
export function proxyFor(url: URL, environment: Environment): HttpProxy | null {
  const setting = firstSet(environment, PROXY_VARIABLES);
  if (setting === undefined || isLoopback(url.hostname)) return null;
  if (isExempt(firstSet(environment, NO_PROXY_VARIABLES)?.value ?? '', url)) return null;
  return parseProxy(setting.variable, setting.value);
}

/** Formats a proxy's address and the variable that named it, without credentials. */
export function describeProxy({ host, port, variable }: HttpProxy): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port} (from ${variable})`;
}

function firstSet(environment: Environment, variables: readonly string[]) {
  return variables
    .map((variable) => ({ variable, value: environment[variable]?.trim() ?? '' }))
    .find(({ value }) => value !== '');
}

/**
 * Parses `[scheme://][user[:password]@]host[:port]`. The credentials end at the last `@` and are not given to the URL
 * parser, which would take a `#`, `/` or `?` in a password for the end of the host.
 */
function parseProxy(variable: string, value: string): HttpProxy {
  const [, scheme, credentials, authority = ''] = /^(?:([a-z][a-z0-9]{0,15}):\/\/)?(?:(.*)@)?(.*)$/is.exec(value) ?? [];
  const protocol = scheme?.toLowerCase() ?? 'http';
  if (protocol !== 'http' && protocol !== 'https')
    throw refuse(variable, `names a ${protocol} proxy, but only http and https proxies are supported`);
  const url = URL.parse(`${protocol}://${authority}`);
  if (url === null || url.pathname !== '/' || url.search !== '' || url.hash !== '' || url.port === '0')
    throw refuse(variable, 'is not a proxy address. Its value is not shown because it may contain a password');
  return {
    variable,
    secure: protocol === 'https',
    host: hostOf(url),
    port: scheme === undefined && !/:\d+\/?$/.test(authority) ? BARE_HOST_PORT : portOf(url),
    authorization: credentials === undefined || credentials === '' ? null : basicAuthorization(credentials),
  };
}

/** Decodes percent escapes to bytes. A `%` that starts no escape stands for itself. */
function basicAuthorization(credentials: string): Secret {
  const pair = credentials.includes(':') ? credentials : `${credentials}:`;
  const bytes = Buffer.from(pair)
    .toString('latin1')
    .replaceAll(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16)));
  return secretOf(`Basic ${Buffer.from(bytes, 'latin1').toString('base64')}`);
}

function refuse(variable: string, reason: string): HyperSyncError {
  return new HyperSyncError(codes.invalidProxy, `${variable} ${reason}.`, { details: { variable } });
}
