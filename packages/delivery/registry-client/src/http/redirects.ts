import { codes, HyperSyncError } from '@hypersync/base';
import { isLoopback } from './address.ts';
import { displayUrl } from './failures.ts';
import type { ResponseHead } from './sink.ts';

/** The status and the Location header of a redirect. */
export interface Redirect {
  readonly status: number;
  readonly location: string;
}

const REDIRECTS = [301, 302, 303, 307, 308];
/** The same limit as npm's. Gateways that authenticate through redirects need several in a row. */
const MAX_REDIRECTS = 20;

/** Returns the redirect in a response, or null if the response is not a redirect. */
export function redirectOf({ statusCode: status = 0, headers: { location } }: ResponseHead): Redirect | null {
  return REDIRECTS.includes(status) && location !== undefined ? { status, location } : null;
}

/**
 * Returns the target of a redirect. HTTPS may not be downgraded, plain HTTP is allowed only for loopback, and an upload
 * must stay an upload to the same origin.
 * @param followed The number of redirects that this request has already followed.
 * @throws HS-1406 if the redirect must not be followed, or HS-1413 if it stands for a missing package.
 */
export function checkRedirect(
  from: URL,
  redirect: Redirect,
  followed: number,
  method: 'GET' | 'POST' | 'PUT' | 'DELETE',
): URL {
  if (followed === MAX_REDIRECTS) throw refuse(from, `${MAX_REDIRECTS + 1} times in a row`);
  const to = URL.parse(redirect.location, from.href);
  if (to === null || (to.protocol !== 'https:' && to.protocol !== 'http:'))
    throw refuse(from, 'to a location that is not an HTTP(S) URL');
  if (isForwarded(from, to)) {
    const message = `${from.host} does not have ${displayUrl(from)}, and refers to ${to.host} instead.`;
    throw new HyperSyncError(codes.registryNotFound, message, { details: { url: displayUrl(from), status: 404 } });
  }
  if (to.protocol === 'http:' && (from.protocol === 'https:' || !isLoopback(to.hostname)))
    throw refuse(from, `to plain HTTP at ${to.host}`);
  if (to.username !== '' || to.password !== '') throw refuse(from, 'to a URL that contains credentials');
  if (method !== 'GET' && (to.origin !== from.origin || redirect.status === 303))
    throw refuse(from, `an upload to ${displayUrl(to)}`);
  return to;
}

/**
 * Whether GitLab is sending a request for an unknown name to the public registry, as it does by default. That registry
 * may be unreachable, and anybody may have published the name there.
 */
function isForwarded(from: URL, to: URL): boolean {
  const name = /\/packages\/npm(\/.+)$/.exec(from.pathname)?.[1];
  const unescaped = (path: string): string => path.replaceAll(/%2f/gi, '/');
  return name !== undefined && to.origin !== from.origin && unescaped(to.pathname) === unescaped(name);
}

function refuse(from: URL, what: string): HyperSyncError {
  return new HyperSyncError(codes.redirectRejected, `${displayUrl(from)} redirects ${what}.`, {
    details: { url: displayUrl(from) },
  });
}
