import { codes, ERRORS, errorFrom, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { sizeOf, type Content, type Caching, type Redirect } from './content.ts';

/** An HTTP response. */
export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly body: Uint8Array | Readable | null;
}

/** The parts of a request that affect a response. */
export interface Conditions {
  readonly method: string;
  readonly ifNoneMatch: string | undefined;
  readonly acceptEncoding: string | undefined;
  readonly range: string | undefined;
  readonly ifRange: string | undefined;
}

const YEAR = 31_536_000;

const CACHE_CONTROL: Readonly<Record<Caching, string>> = {
  'public-for-ever': `public, max-age=${YEAR}, immutable`,
  'private-for-ever': `private, max-age=${YEAR}, immutable`,
  'private-revalidate': 'private, no-cache',
  'public-revalidate': 'public, no-cache',
};

/** Headers that stop browsers from rendering, framing, sniffing or executing a response. */
const SECURITY_HEADERS = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'strict-transport-security': `max-age=${YEAR}`,
} as const;

/**
 * Nexus reads only the first scheme of each header, and answers only Basic. Basic comes first in case a gateway joins
 * the headers.
 */
const CHALLENGES = ['Basic realm="hypersync"', 'Bearer realm="hypersync"'];

const compressed = new WeakMap<Uint8Array, Uint8Array>();

/** Builds the HTTP response, handling conditional requests, a single byte range, and gzip for packuments. */
export function replyTo(content: Content | Redirect, conditions: Conditions): Reply {
  if ('location' in content) return redirectReply(content, conditions);
  const gzip = content.negotiated && 'bytes' in content.body && /\bgzip\b/.test(conditions.acceptEncoding ?? '');
  const etag = `"${content.etag}${gzip ? '-gzip' : ''}"`;
  const headers: Record<string, string> = {
    ...SECURITY_HEADERS,
    etag,
    'content-type': content.type,
    'cache-control': CACHE_CONTROL[content.caching],
    // Vary on Authorization even for public content, so that a cache never serves one customer's response to another.
    vary: content.negotiated ? 'Authorization, Accept, Accept-Encoding' : 'Authorization',
  };
  if (matches(conditions.ifNoneMatch, etag)) return { status: 304, headers, body: null };
  if (!gzip) return rangeReply(content, conditions, headers);
  const bytes = (content.body as { bytes: Uint8Array }).bytes;
  const packed = compressed.get(bytes) ?? gzipSync(bytes);
  compressed.set(bytes, packed);
  return {
    status: 200,
    headers: { ...headers, 'content-encoding': 'gzip', 'content-length': String(packed.length) },
    body: packed,
  };
}

function redirectReply({ location, size, etag }: Redirect, { method }: Conditions): Reply {
  // The URL admits anyone until it expires, so no cache may keep it.
  const common = { ...SECURITY_HEADERS, 'cache-control': 'no-store' };
  if (method !== 'HEAD') return { status: 307, headers: { ...common, location, 'content-length': '0' }, body: null };
  // S3 refuses HEAD at a URL that is signed for GET, and Artifactory asks with HEAD before each download.
  const file = { etag: `"${etag}"`, 'content-type': 'application/octet-stream', 'content-length': String(size) };
  return { status: 200, headers: { ...common, ...file }, body: null };
}

/** Builds a response that no cache may store. */
export function uncachedReply(type: string, body: Uint8Array): Reply {
  const headers = { 'content-type': type, 'content-length': String(body.length), 'cache-control': 'no-store' };
  return { status: 200, headers: { ...SECURITY_HEADERS, ...headers }, body };
}

/** The response to a request that was carried out and has no result. */
export const NO_CONTENT: Reply = {
  status: 204,
  headers: { ...SECURITY_HEADERS, 'cache-control': 'no-store' },
  body: null,
};

function rangeReply(content: Content, conditions: Conditions, headers: Record<string, string>): Reply {
  const { body } = content;
  const size = sizeOf(content);
  const part = (start: number, end: number): Uint8Array | Readable =>
    'bytes' in body ? body.bytes.subarray(start, end + 1) : body.stream(start, end);
  if (content.type !== 'application/octet-stream')
    return { status: 200, headers: { ...headers, 'content-length': String(size) }, body: part(0, size - 1) };
  const whole = { ...headers, 'accept-ranges': 'bytes' };
  const current = conditions.ifRange === undefined || conditions.ifRange === headers['etag'];
  const range = conditions.range === undefined || !current ? null : parseRange(conditions.range, size);
  if (range === null)
    return { status: 200, headers: { ...whole, 'content-length': String(size) }, body: part(0, size - 1) };
  if (range === 'unsatisfiable') {
    const refusal = problemReply(new HyperSyncError(codes.rangeNotSatisfiable, `The file has ${size} bytes.`));
    return { ...refusal, headers: { ...refusal.headers, 'content-range': `bytes */${size}` } };
  }
  const [start, end] = range;
  const length = String(end - start + 1);
  return {
    status: 206,
    headers: { ...whole, 'content-range': `bytes ${start}-${end}/${size}`, 'content-length': length },
    body: part(start, end),
  };
}

/** Parses a single range with a start offset. Other forms are ignored, as RFC 9110 section 14.2 allows. */
function parseRange(text: string, size: number): readonly [number, number] | 'unsatisfiable' | null {
  const match = /^bytes=(\d{1,15})-(\d{0,15})$/.exec(text);
  if (match === null) return null;
  const start = Number(match[1]);
  const end = match[2] === '' ? size - 1 : Math.min(Number(match[2]), size - 1);
  return start >= size || end < start ? 'unsatisfiable' : [start, end];
}

function matches(ifNoneMatch: string | undefined, etag: string): boolean {
  if (ifNoneMatch === undefined) return false;
  return ifNoneMatch
    .split(',')
    .some((candidate) => candidate.trim().replace(/^W\//, '') === etag || candidate.trim() === '*');
}

/**
 * Formats an error as problem+json (RFC 9457), with the `error` field that npm prints. Only the registry's own 4xx
 * errors include their message, because other messages may contain file paths.
 */
export function problemReply(thrown: unknown): Reply {
  const error = errorFrom(thrown);
  const { title, http } = ERRORS[error.code];
  const ours = error.code.startsWith('HS-18') && http < 500;
  const body = {
    type: `urn:hypersync:error:${error.code}`,
    title,
    status: http,
    detail: ours ? error.message : title,
    code: error.code,
    hint: error.hint,
    error: ours ? `${error.message} (${error.code})` : `${title} (${error.code})`,
    ...(ours ? facts(error) : {}),
  };
  const bytes = toUtf8(JSON.stringify(body));
  return {
    status: http,
    headers: {
      ...SECURITY_HEADERS,
      'content-type': 'application/problem+json; charset=utf-8',
      'content-length': String(bytes.length),
      'cache-control': 'no-store',
      vary: 'Authorization',
      ...(http === 401 ? { 'www-authenticate': CHALLENGES } : {}),
      ...(http === 429 ? { 'retry-after': String(error.details['retryAfter']) } : {}),
      ...(http === 405 ? { allow: 'GET, HEAD', connection: 'close' } : {}),
    },
    body: bytes,
  };
}

function facts(error: HyperSyncError): Record<string, unknown> {
  const { tier, reason, replacement, at } = error.details;
  return Object.fromEntries(
    Object.entries({ tier, reason, replacement, at }).filter(([, value]) => value !== undefined),
  );
}
