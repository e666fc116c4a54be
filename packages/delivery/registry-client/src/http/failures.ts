import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import type { IncomingHttpHeaders } from 'node:http';
import { systemCodeOf } from '@hypersync/base/system-error';

/** Errors that are worth retrying, unless their `final` detail says otherwise. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set([
  codes.registryUnreachable,
  codes.registryTimeout,
  codes.brokenResponse,
  codes.registryServerError,
]);

/** Whether a request that failed with this error is worth retrying. */
export function isTransient({ code, details }: HyperSyncError): boolean {
  return typeof details['final'] === 'boolean' ? !details['final'] : TRANSIENT.has(code);
}

/** Converts a Node.js network error to a HyperSyncError. */
export function failureFrom(thrown: unknown, url: URL): HyperSyncError {
  if (thrown instanceof HyperSyncError) return thrown;
  const reason = reasonOf(thrown);
  const where = displayUrl(url);
  const options = { cause: thrown, details: { url: where, reason } };
  if (reason === 'ABORT_ERR') return interrupted(url, thrown);
  if (isTlsFailure(reason)) {
    const { message } = errorFrom(thrown);
    if (!isPlainTextAnswer(message))
      return new HyperSyncError(codes.registryTlsFailed, `${where}: ${reason}, ${printable(message)}.`, options);
    return new HyperSyncError(codes.registryTlsFailed, `${where}: the server did not answer with TLS (${reason}).`, {
      ...options,
      hint: 'Check the scheme and port of the URL. A firewall or login portal may be answering instead of the registry.',
    });
  }
  if (reason.startsWith('HPE_'))
    return new HyperSyncError(codes.brokenResponse, `${where}: the response is not valid HTTP (${reason}).`, options);
  // Retrying does not help with an unknown host name or a denied permission.
  const final = reason === 'ENOTFOUND' || reason === 'EACCES';
  return new HyperSyncError(codes.registryUnreachable, `${where}: ${reason}.`, {
    cause: thrown,
    details: { ...options.details, final },
  });
}

/**
 * Whether a TLS handshake failed because the server answered without TLS. Node.js can report this with the general code
 * EPROTO, so this function has to match OpenSSL's message.
 */
function isPlainTextAnswer(message: string): boolean {
  return /wrong version number|packet length too long/.test(message);
}

/** Returns the code of a Node.js error, or its message if it has no code. */
export function reasonOf(thrown: unknown): string {
  return systemCodeOf(thrown) ?? printable(errorFrom(thrown).message);
}

/** Whether an error code of Node.js or OpenSSL reports a failed handshake or a rejected certificate. */
export function isTlsFailure(reason: string): boolean {
  return /CERT|SELF_SIGNED|UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^EPROTO$|^ERR_(TLS|SSL)_/.test(reason);
}

/** Creates the error for a request that its caller has aborted. */
export function interrupted(url: URL, cause: unknown): HyperSyncError {
  return new HyperSyncError(codes.interrupted, `Interrupted while downloading ${displayUrl(url)}.`, {
    cause,
    details: { url: displayUrl(url) },
  });
}

/** Creates the error for a connection that did not open in time. `route` names the host, and any proxy. */
export function connectTimeout(route: string, connectMs: number): HyperSyncError {
  return new HyperSyncError(codes.registryTimeout, `Cannot connect to ${route} within ${connectMs / 1000} s.`, {
    hint: 'If this network requires a proxy, set HTTPS_PROXY. On a slow network, raise hyper-install --connect-timeout.',
    details: { reason: 'ETIMEDOUT' },
  });
}

/** Creates HS-1407, for a response that is truncated or cannot be decoded. */
export function broken(url: URL, what: string): HyperSyncError {
  return new HyperSyncError(codes.brokenResponse, `The response from ${displayUrl(url)} is broken: ${what}.`, {
    details: { url: displayUrl(url) },
  });
}

/** Creates HS-1008, for a response that exceeds the caller's limit. */
export function tooLarge(url: URL, maxBytes: number): HyperSyncError {
  return new HyperSyncError(codes.limitExceeded, `${displayUrl(url)} is larger than ${maxBytes} bytes.`, {
    details: { url: displayUrl(url), maxBytes },
  });
}

/**
 * Returns the Retry-After header in seconds, or null if it is absent or malformed. A date is measured from the
 * response's own Date header, so that a difference between the two clocks does not matter.
 */
export function retryAfter(headers: IncomingHttpHeaders): number | null {
  const value = headers['retry-after'] ?? '';
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value);
  const until = parseHttpDate(value);
  return until === null ? null : Math.max(0, (until - (parseHttpDate(headers.date ?? '') ?? Date.now())) / 1000);
}

/** Parses the three date formats of RFC 9110 section 5.6.7. The obsolete asctime format omits its time zone. */
function parseHttpDate(text: string): number | null {
  const time = /^[A-Z][a-z]{2}/.test(text) ? Date.parse(text.endsWith('GMT') ? text : `${text} GMT`) : Number.NaN;
  return Number.isNaN(time) ? null : time;
}

/** Sanitizes remote text for terminals and logs: removes control characters and keeps at most 300 characters. */
export function printable(text: string): string {
  return text.replaceAll(/[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]+/g, ' ').slice(0, 300);
}

/**
 * Formats a URL for messages. The query is omitted because it may be a signature, as in a presigned URL of object
 * storage.
 */
export function displayUrl(url: URL): string {
  return `${url.origin}${url.pathname}`;
}
