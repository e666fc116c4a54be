import type { Readable } from 'node:stream';
import { sha256Hex, toUtf8, type JsonObject } from '@hypersync/base';
import type { Tarball } from './tree/tarball-store.ts';

/** The HTTP caching policy of a response. */
export type Caching =
  /** Immutable, and cacheable by shared caches. */
  | 'public-for-ever'
  /** Immutable, but cacheable only by the authorized client. */
  | 'private-for-ever'
  /** Must be revalidated on every use. */
  | 'private-revalidate'
  | 'public-revalidate';

/** A tarball that the client downloads from an object store. */
export interface Redirect {
  readonly location: string;
  readonly size: number;
  readonly etag: string;
}

/** What the registry serves for a resource, before conditional requests, ranges and compression are applied. */
export interface Content {
  readonly type: string;
  readonly caching: Caching;
  /** A strong ETag, without quotes. */
  readonly etag: string;
  readonly body:
    | { readonly bytes: Uint8Array }
    | { readonly size: number; stream(start: number, end: number): Readable };
  /** Whether the response depends on the Accept header and may be compressed. */
  readonly negotiated: boolean;
}

export const JSON_TYPE = 'application/json; charset=utf-8';

export function jsonContent(value: JsonObject, caching: Caching): Content {
  return bytesContent(toUtf8(JSON.stringify(value)), JSON_TYPE, caching);
}

/** Returns content from bytes in memory, with an ETag derived from their digest. */
export function bytesContent(bytes: Uint8Array, type: string, caching: Caching): Content {
  return { type, caching, etag: sha256Hex(bytes).slice(0, 32), body: { bytes }, negotiated: false };
}

/** Returns a tarball as content, or as a redirect if the tarball is in object storage. */
export async function tarballContent(body: Tarball): Promise<Content | Redirect> {
  const etag = `sha512-${body.sha512.slice(0, 64)}`;
  if ('signedUrl' in body) return { location: await body.signedUrl(), size: body.size, etag };
  return { type: 'application/octet-stream', caching: 'private-for-ever', etag, body, negotiated: false };
}

export function sizeOf(content: Content | Redirect): number {
  if ('location' in content) return content.size;
  return 'bytes' in content.body ? content.body.bytes.length : content.body.size;
}
