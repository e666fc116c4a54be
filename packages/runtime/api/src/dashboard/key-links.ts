/** @file The URL fragments of the key page, such as `#/keys?prefix=app/&key=app/color`. */
import type { Value } from '../rest.ts';
import { base64UrlOf } from './stored-bytes.ts';

/** What the key page shows. */
export interface Place {
  /** Null for the first prefix that the user may read. */
  readonly prefix: string | null;
  /** The open key. */
  readonly key: Value | null;
}

/** Returns the URL fragment that shows a prefix and a key. */
export function linkTo({ prefix, key }: Place): string {
  const query = new URLSearchParams();
  if (prefix !== null) query.set('prefix', prefix);
  if (typeof key === 'string') query.set('key', key);
  else if (key !== null) query.set('key64', base64UrlOf(key));
  return query.size === 0 ? '#/keys' : `#/keys?${String(query).replaceAll('%2F', '/')}`;
}

/** Parses a URL fragment from `linkTo`. */
export function placeIn(fragment: string): Place {
  const query = new URLSearchParams(fragment.replace(/^[^?]*/, ''));
  const encoded = query.get('key64') ?? '';
  const isValid = /^[\w-]+$/.test(encoded) && encoded.length % 4 !== 1;
  const binary = isValid ? { base64: encoded.replaceAll('-', '+').replaceAll('_', '/') } : null;
  return { prefix: query.get('prefix'), key: query.get('key') ?? binary };
}
