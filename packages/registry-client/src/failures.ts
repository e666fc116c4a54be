import { codes, HyperSyncError, type ErrorCode } from '@hypersync/base';
import type { IncomingHttpHeaders } from 'node:http';

/** Errors that are worth retrying. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set([
  codes.registryUnreachable,
  codes.registryTimeout,
  codes.brokenResponse,
  codes.registryServerError,
]);

export function isTransient(error: HyperSyncError): boolean {
  return TRANSIENT.has(error.code) && error.details['final'] !== true;
}

/** Converts a Node.js network error to a HyperSyncError. */
export function failureFrom(thrown: unknown, url: URL): HyperSyncError {
  if (thrown instanceof HyperSyncError) return thrown;
  const error = thrown as NodeJS.ErrnoException & { statusCode?: number; hostname?: string };
  const code = error.code ?? '';
  const where = displayUrl(url);
  const details = { url: where, reason: code };
  if (code === 'ABORT_ERR' || error.name === 'AbortError') return interrupted(url, error);
  if (code === 'ERR_PROXY_TUNNEL') {
    const status = error.statusCode === undefined ? '' : ` with status ${error.statusCode}`;
    return new HyperSyncError(codes.proxyRejected, `The proxy refused a connection to ${url.host}${status}.`, {
      cause: error,
      details: { ...details, status: error.statusCode ?? null },
    });
  }
  if (/CERT|SELF_SIGNED|UNABLE_TO_|^EPROTO$|^ERR_(TLS|SSL)_/.test(code)) {
    return new HyperSyncError(codes.registryTlsFailed, `${where}: ${code}, ${printable(error.message)}.`, {
      cause: error,
      details,
    });
  }
  if (code.startsWith('HPE_')) {
    return new HyperSyncError(codes.brokenResponse, `${where}: the response is not valid HTTP (${code}).`, {
      cause: error,
      details,
    });
  }
  // Retrying does not help with an unknown host name or a denied permission.
  const final = code === 'ENOTFOUND' || code === 'EACCES';
  const reason = code === '' ? printable(error.message) : code;
  return new HyperSyncError(codes.registryUnreachable, `${where}: ${reason}.`, {
    cause: error,
    details: { ...details, final },
  });
}

export function interrupted(url: URL, cause: unknown): HyperSyncError {
  return new HyperSyncError(codes.interrupted, `Interrupted while downloading ${displayUrl(url)}.`, {
    cause,
    details: { url: displayUrl(url) },
  });
}

const BY_STATUS: Readonly<Record<number, readonly [ErrorCode, string]>> = {
  401: [codes.registryUnauthorized, 'requires a valid license'],
  403: [codes.registryForbidden, 'denied access for this license'],
  404: [codes.registryNotFound, 'does not have this resource'],
  407: [codes.proxyRejected, 'is behind a proxy that requires credentials'],
  410: [codes.registryVersionGone, 'no longer serves this resource'],
};

/** Converts an HTTP error response to a HyperSyncError. It quotes the server's message, sanitized and truncated. */
export function failureOf(status: number, body: Uint8Array, headers: IncomingHttpHeaders, url: URL): HyperSyncError {
  const where = displayUrl(url);
  const busy = status >= 500 || status === 408 || status === 425 || status === 429;
  const [code, words] =
    BY_STATUS[status] ??
    (busy
      ? [codes.registryServerError, 'is temporarily unavailable']
      : [codes.unexpectedResponse, 'returned an unexpected status']);
  const reported = problemIn(body);
  const tail = reported.detail === null ? '' : ` The server reported: ${reported.detail}`;
  return new HyperSyncError(code, `${url.host} ${words} (${status} for ${where}).${tail}`, {
    details: { url: where, status, ...reported.facts, retryAfter: retryAfter(headers) },
  });
}

/** Extracts details from a problem+json body or an npm registry's `error` field. Only string values are used. */
function problemIn(body: Uint8Array): { detail: string | null; facts: Record<string, unknown> } {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder().decode(body));
  } catch {
    return { detail: null, facts: {} };
  }
  if (typeof value !== 'object' || value === null) return { detail: null, facts: {} };
  const problem = value as Readonly<Record<string, unknown>>;
  const detail = [problem['detail'], problem['error'], problem['title']].find((text) => typeof text === 'string');
  const facts: Record<string, unknown> = {};
  for (const key of ['code', 'tier', 'reason', 'replacement'] as const) {
    const fact = problem[key];
    if (typeof fact === 'string') facts[key === 'code' ? 'serverCode' : key] = printable(fact);
  }
  return { detail: typeof detail === 'string' ? printable(detail) : null, facts };
}

/** Returns the Retry-After header in seconds, or null if it is absent or not a number. */
function retryAfter(headers: IncomingHttpHeaders): number | null {
  const seconds = Number(headers['retry-after']);
  return Number.isFinite(seconds) && seconds >= 0 ? seconds : null;
}

/** Sanitizes remote text for terminals and logs: removes control characters and keeps at most 300 characters. */
export function printable(text: string): string {
  return text.replaceAll(/[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]+/g, ' ').slice(0, 300);
}

/**
 * Formats a URL for messages. The query is omitted because it may be a signature, as in a presigned object store URL.
 */
export function displayUrl(url: URL): string {
  return `${url.origin}${url.pathname}`;
}
