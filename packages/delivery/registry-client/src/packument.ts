import { codes, HyperSyncError, LIMITS, parseJson, type JsonObject, type JsonValue } from '@hypersync/base';
import { createHash } from 'node:crypto';
import { isObject } from '@hypersync/base/shape';
import { appendPath, splitName } from './http/address.ts';
import type { Connection } from './connection.ts';
import { displayUrl } from './http/failures.ts';
import { npmFetch } from './npm-fetch.ts';
import { withRetries } from './retry.ts';

/** Returns the URL of a package's packument, the document in which an npm registry lists its versions. */
export function packumentUrl(base: URL, name: string): URL {
  const parts = splitName(name);
  return appendPath(base, `@${parts.scope}%2f${parts.base}`);
}

/**
 * Fetches the document that an npm registry has for a package.
 * @throws HS-1417 if it is not a JSON object.
 */
export async function fetchPackument(connection: Connection, name: string, accept: string): Promise<JsonObject> {
  const url = packumentUrl(connection.base, name);
  const bytes = await withRetries(connection.retry, () =>
    npmFetch(connection.policy, url, { method: 'GET', headers: { accept } }),
  );
  let value: JsonValue;
  try {
    value = parseJson(bytes, {
      maxBytes: LIMITS.packumentBytes,
      maxDepth: LIMITS.manifestDepth,
      source: displayUrl(url),
    });
  } catch (cause) {
    throw notPackument(url, name, cause);
  }
  if (!isObject(value)) throw notPackument(url, name);
  return value;
}

/** Creates HS-1417, for a response that is not the expected packument. */
export function notPackument(url: URL, name: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.unexpectedResponse, `${displayUrl(url)} is not the packument of ${name}.`, { cause });
}

/** Returns the `dist` field of a version, or null if the packument does not list that version. */
export function distOf({ versions }: JsonObject, version: string): JsonObject | null {
  const entry = isObject(versions) && Object.hasOwn(versions, version) ? versions[version] : undefined;
  if (!isObject(entry)) return null;
  return isObject(entry['dist']) ? entry['dist'] : {};
}

/** Returns a version's tarball URL, which must be on the registry's own origin (attack N24). */
export function tarballUrl({ tarball }: JsonObject, id: string, base: URL): URL {
  const url = typeof tarball === 'string' ? URL.parse(tarball) : null;
  if (url === null) throw new HyperSyncError(codes.unexpectedResponse, `The packument of ${id} has no tarball URL.`);
  if (url.origin !== base.origin || url.username !== '' || url.password !== '') {
    throw new HyperSyncError(
      codes.foreignTarballHost,
      `The tarball of ${id} is hosted at ${url.origin} instead of ${base.origin}.`,
    );
  }
  return url;
}

/**
 * Compares a tarball with the strongest digest in `dist.integrity`, or else with `dist.shasum`.
 * Packuments are unsigned, so this detects accidents but not attacks.
 */
export function compareWithDist(
  { integrity, shasum }: JsonObject,
  tarball: Uint8Array,
): 'same' | 'different' | 'no-digest' {
  const digest = (algorithm: string): Buffer => createHash(algorithm).update(tarball).digest();
  const listed = typeof integrity === 'string' ? integrity.split(/\s+/) : [];
  for (const algorithm of ['sha512', 'sha384', 'sha256', 'sha1']) {
    if (listed.some((entry) => entry.startsWith(`${algorithm}-`)))
      return listed.includes(`${algorithm}-${digest(algorithm).toString('base64')}`) ? 'same' : 'different';
  }
  if (typeof shasum !== 'string' || !/^[0-9a-f]{40}$/i.test(shasum)) return 'no-digest';
  return shasum.toLowerCase() === digest('sha1').toString('hex') ? 'same' : 'different';
}
