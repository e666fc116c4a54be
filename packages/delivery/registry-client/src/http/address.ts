import { codes, HyperSyncError } from '@hypersync/base';

/** Matches `https://user:123/abc@host.example`, where a URL parser takes the password for a port and a path. */
const PASSWORD_WITH_SLASH = /\/\/[^/]*:\d*[/\\].*@[^/]*[.:]/s;

/**
 * Parses a registry's base URL and strips trailing slashes. Plain HTTP is accepted only for loopback, because it would
 * expose the license on the network.
 * @throws HS-1405 if the URL is not acceptable.
 */
export function parseAddress(text: string): URL {
  const url = URL.parse(text);
  if (url === null) throw refuse(text, 'is not a URL');
  if (url.protocol !== 'https:' && url.protocol !== 'http:')
    throw refuse(
      text,
      text.includes('://') ? `uses ${url.protocol.slice(0, 20)} instead of https` : 'does not start with https://',
    );
  if (url.username !== '' || url.password !== '')
    throw refuse(text, 'contains credentials, which belong in a license or token file');
  if (PASSWORD_WITH_SLASH.test(text))
    throw refuse(text, 'seems to contain credentials. If the @ is part of the path, write it as %40');
  if (url.search !== '' || url.hash !== '') throw refuse(text, 'contains a query or fragment');
  if (url.protocol === 'http:' && !isLoopback(url.hostname)) throw refuse(text, 'uses plain HTTP to a remote host');
  url.pathname = url.pathname.replace(/\/+$/, '');
  return url;
}

/**
 * Splits a registry's address into its base URL and its scope. An address that ends in `/@owner` names a registry that
 * accepts only that scope.
 * @throws HS-1405 if the address is not acceptable.
 */
export function splitAddress(text: string): { readonly base: URL; readonly scope: string | null } {
  const base = parseAddress(text);
  const [, path, scope] = /^(.*)\/@([^/]*)$/.exec(base.pathname) ?? [];
  if (path === undefined || scope === undefined) return { base, scope: null };
  if (!/^[a-z0-9][\w-]{0,63}$/i.test(scope)) throw refuse(text, 'ends in a malformed scope');
  base.pathname = path;
  return { base, scope: scope.toLowerCase() };
}

/** Returns a package's name in a registry that demands a scope: `@hypersync/x` becomes `@scope/hypersync-x`. */
export function nameInScope(name: string, scope: string | null): string {
  if (scope === null) return name;
  const own = splitName(name);
  return `@${scope}/${own.scope}-${own.base}`;
}

/** Matches 127.0.0.0/8, ::1 and localhost. `URL` has already normalized forms such as 0x7f.1 and 2130706433. */
export function isLoopback(hostname: string): boolean {
  return hostname === 'localhost' || hostname === '[::1]' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(hostname);
}

/** Returns a URL's host name or IP address, without the brackets around an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replaceAll(/[[\]]/g, '');

/** Returns a URL's port, or the default port of its scheme. */
export const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80));

/** Hides everything that could be a credential in a rejected address, which need not be a valid URL. */
function redactAddress(text: string): string {
  // An `@` after a `?` or `#` may end a password or be part of a query, so nothing after the scheme is safe to show.
  const secret = /[?#].*@/s.test(text) ? /^(\w+:\/\/)?.*/s : /^(\w+:\/\/)?.*(?=@)/s;
  return text.replace(secret, '$1***').replace(/([?#]).*/s, '$1***');
}

/** Appends `path`, which has no leading slash, to a base URL. */
export function appendPath(base: URL, path: string): URL {
  const url = new URL(base);
  url.pathname = `${base.pathname.replace(/\/$/, '')}/${path}`;
  return url;
}

const SCOPED_NAME = /^@([a-z0-9][a-z0-9_-]{0,63})\/([a-z0-9][a-z0-9-]{0,100})$/;
const VERSION = /^(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})(-[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$/;
const METADATA_PATH = /^[A-Za-z0-9_][A-Za-z0-9._-]*(\/[A-Za-z0-9_][A-Za-z0-9._-]*)*$/;

/**
 * Splits `@scope/base`, rejecting any name that is unsafe in a URL (attack N26).
 * @throws HS-1416.
 */
export function splitName(name: string): { readonly scope: string; readonly base: string } {
  const match = SCOPED_NAME.exec(name);
  if (match?.[1] === undefined || match[2] === undefined) throw refuseName('package name', name);
  return { scope: match[1], base: match[2] };
}

/**
 * Returns a version if it is safe to put into a URL.
 * @throws HS-1416 otherwise.
 */
export function checkVersion(version: string): string {
  if (version.length > 64 || !VERSION.test(version)) throw refuseName('version', version);
  return version;
}

/**
 * Checks a path such as `metadata/2.root.json`. No component may start with a dot, which prevents traversal (attack
 * T22).
 */
export function checkMetadataPath(path: string): string {
  if (path.length > 400 || !METADATA_PATH.test(path)) throw refuseName('metadata path', path);
  return path;
}

function refuseName(what: string, text: string): HyperSyncError {
  return new HyperSyncError(codes.unsafeName, `The ${what} ${JSON.stringify(text.slice(0, 100))} is malformed.`);
}

function refuse(address: string, reason: string): HyperSyncError {
  return new HyperSyncError(
    codes.invalidRegistryUrl,
    `The registry URL ${JSON.stringify(redactAddress(address).slice(0, 200))} ${reason}.`,
  );
}
