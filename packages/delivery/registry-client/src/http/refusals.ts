import { codes, HyperSyncError, type ErrorCode } from '@hypersync/base';
import type { IncomingHttpHeaders } from 'node:http';
import { displayUrl, printable, retryAfter } from './failures.ts';

/** An HTTP response that does not carry the requested resource. */
interface Refusal {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Null if the body was too large or broken. */
  readonly body: Uint8Array | null;
  readonly url: URL;
  /** Whether a redirect has led away from the registry's origin. */
  readonly foreign: boolean;
}

type Meaning = readonly [code: ErrorCode, words: string, hint?: string];

const BY_STATUS: Readonly<Record<number, Meaning>> = {
  401: [codes.registryUnauthorized, 'requires a valid license'],
  403: [codes.registryForbidden, 'denied access for this license'],
  404: [codes.registryNotFound, 'does not have this resource'],
  407: [codes.proxyRejected, 'is behind a proxy that requires credentials'],
  410: [codes.registryVersionGone, 'no longer serves this resource'],
};

/** Only a HyperSync registry checks licenses. From any other server, these statuses are about its own accounts. */
const FROM_OTHER_SERVERS: Readonly<Record<number, Meaning>> = {
  401: [
    codes.registryUnauthorized,
    'requires valid credentials of its own',
    'This response came from a mirror or gateway. Pass its token, or user:password, with --token-file or --token-command.',
  ],
  403: [
    codes.registryForbidden,
    'denied access',
    'This response came from a mirror or firewall. Check the account of --token-file or --token-command, or ask the administrator to allow this URL.',
  ],
};

/** A HyperSync registry at the end of a redirect to another origin has not been sent any credential. */
const AFTER_REDIRECT: Readonly<Record<number, Meaning>> = {
  401: [
    codes.registryUnauthorized,
    'was reached through a redirect, and therefore without the license',
    'A license is sent only to an address that you name or that the vendor has signed. Ask the vendor to sign the new address, or name it with --registry.',
  ],
};

const isBusy = (status: number): boolean => (status >= 500 && status !== 501) || [408, 425, 429].includes(status);

/** Converts an HTTP error response to a HyperSyncError. It quotes the server's message, sanitized and truncated. */
export function refusalOf(refusal: Refusal): HyperSyncError {
  const { status, headers, body, url } = refusal;
  const reported = problemIn(body);
  const isOurs = reported?.facts['serverCode']?.startsWith('HS-') === true;
  if (!isOurs && isFromGateway(refusal, reported !== null)) return interceptedBy(refusal);
  const otherwise: Meaning = isBusy(status)
    ? [codes.registryServerError, 'is temporarily unavailable']
    : [codes.unexpectedResponse, 'returned an unexpected status'];
  const special = isOurs ? (refusal.foreign ? AFTER_REDIRECT : {}) : FROM_OTHER_SERVERS;
  const [code, words, hint] = special[status] ?? BY_STATUS[status] ?? otherwise;
  const where = displayUrl(url);
  const tail = reported?.detail === undefined ? '' : ` The server reported: ${reported.detail}`;
  return new HyperSyncError(code, `${url.host} ${words} (${status} for ${where}).${tail}`, {
    ...(hint === undefined ? {} : { hint }),
    details: { url: where, status, ...reported?.facts, retryAfter: retryAfter(headers) },
  });
}

/**
 * Whether a refusal comes from a firewall or login portal. Such gateways send a page for people, whereas registries
 * send JSON.
 */
function isFromGateway({ status, body, foreign }: Refusal, isJson: boolean): boolean {
  if (status === 451 || status === 511) return true;
  if (foreign) return status === 401 || status === 403;
  return status === 403 && !isJson && body?.length !== 0;
}

/** Creates the error for a response from a firewall or login portal. */
export function interceptedBy({ status, body, url }: Pick<Refusal, 'status' | 'body' | 'url'>): HyperSyncError {
  const where = displayUrl(url);
  const what =
    status < 300 || status === 401 || status === 511
      ? 'A login page or another web page answered instead of the registry'
      : 'A firewall or gateway blocked the request';
  const title = titleOf(new TextDecoder().decode(body ?? undefined));
  const tail = title === '' ? '' : ` The page says: ${title}`;
  return new HyperSyncError(codes.requestIntercepted, `${what} (${status} for ${where}).${tail}`, {
    details: { url: where, status },
  });
}

/** Returns the title or first heading of a page, or the first line of plain text. */
function titleOf(page: string): string {
  const match = /<(?:title|h1)[^<>]*>([^<]*)/i.exec(page) ?? /^\s*([ -;=-~]+)(?:\r?\n|$)/.exec(page);
  return printable(match?.[1] ?? '').trim();
}

/**
 * Checks whether an error can be how an npm registry, or the server in front of one, treats a path that it does not
 * know. Not all of them answer 404: some answer 400, 403 or 405, and some send their web interface.
 */
export function isUnknownPath(error: unknown): boolean {
  if (!(error instanceof HyperSyncError)) return false;
  const { status, serverCode } = error.details;
  if (error.code === codes.registryNotFound) return true;
  const isOurs = typeof serverCode === 'string' && serverCode.startsWith('HS-');
  return typeof status === 'number' && !isOurs && !isBusy(status) && error.code !== codes.proxyRejected;
}

/** Extracts the details of a problem+json body or an npm registry's error. Returns null unless it is a JSON object. */
function problemIn(body: Uint8Array | null): { detail?: string; facts: Record<string, string> } | null {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder().decode(body ?? undefined));
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return null;
    throw thrown;
  }
  if (typeof value !== 'object' || value === null) return null;
  const problem = value as Readonly<Record<string, unknown>>;
  const detail = ['detail', 'error', 'title', 'message']
    .map((key) => problem[key])
    .find((text) => typeof text === 'string');
  const facts: Record<string, string> = {};
  for (const key of ['code', 'tier', 'reason', 'replacement'] as const) {
    const fact = problem[key];
    if (typeof fact === 'string') facts[key === 'code' ? 'serverCode' : key] = printable(fact);
  }
  return detail === undefined ? { facts } : { detail: printable(detail), facts };
}
