import {
  codes,
  HyperSyncError,
  sha512Hex,
  sha512Integrity,
  systemRandom,
  type JsonObject,
  type Random,
} from '@hypersync/base';
import { createHash } from 'node:crypto';
import { appendPath, checkVersion, parseAddress, splitName } from './address.ts';
import { npmClient, type NpmClient } from './npm-fetch.ts';
import { isObject } from './npm-registry.ts';
import { realWait, withRetries, type Wait } from './retry.ts';
import type { Secret } from './secret.ts';

/** A package to publish, and the npm registry to publish it to. */
export interface PublishRequest {
  readonly address: string;
  readonly token: Secret | null;
  /** The tarball's package.json, plus any extra `dist` fields such as signatures. */
  readonly manifest: Readonly<Record<string, unknown>>;
  readonly tarball: Uint8Array;
  readonly tag: string;
  /** Additional trusted CA certificates, in PEM format. */
  readonly ca?: string;
  readonly signal?: AbortSignal;
  /**
   * The environment from which HTTPS_PROXY and NO_PROXY are read.
   * @default process.env
   */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly random?: Random;
  readonly wait?: Wait;
}

/**
 * Publishes a package to a standard npm registry. It is idempotent: if the version exists with the same digest, such as
 * after a lost response, it returns `exists`.
 * @throws HS-1409 if the version exists with a different digest.
 */
export async function publishPackage(request: PublishRequest): Promise<'published' | 'exists'> {
  const { address, token, signal, ca, environment = process.env } = request;
  const base = parseAddress(address);
  const name = String(request.manifest['name']);
  const version = checkVersion(String(request.manifest['version']));
  const parts = splitName(name);
  const url = appendPath(base, `@${parts.scope}%2f${parts.base}`);
  const client = npmClient({ base, token, signal, ca, environment });
  const integrity = sha512Integrity(sha512Hex(request.tarball));
  const body = publishBody(request, {
    name,
    version,
    integrity,
    tarball: appendPath(base, `${name}/-/${parts.base}-${version}.tgz`).href,
  });
  const policy = { random: request.random ?? systemRandom, wait: request.wait ?? realWait, signal };
  return withRetries(policy, async () => {
    if (await isPublished(client, url, { name, version, integrity })) return 'exists';
    try {
      await client.request({ method: 'PUT', url, body, accept: 'application/json' });
      return 'published';
    } catch (error) {
      // A concurrent publisher may have won the race. That is fine if it published the same bytes.
      const status = error instanceof HyperSyncError ? error.details['status'] : undefined;
      if (status !== 409 && status !== 403) throw error;
      if (await isPublished(client, url, { name, version, integrity })) return 'exists';
      throw error;
    }
  });
}

/** Checks whether the version is published. Throws HS-1409 if it is published with a different digest. */
async function isPublished(
  client: NpmClient,
  url: URL,
  wanted: { name: string; version: string; integrity: string },
): Promise<boolean> {
  let packument;
  try {
    packument = await client.request({ method: 'GET', url, accept: 'application/json' });
  } catch (error) {
    if (error instanceof HyperSyncError && error.code === codes.registryNotFound) return false;
    throw error;
  }
  const versions = isObject(packument) ? packument['versions'] : undefined;
  const entry = isObject(versions) && Object.hasOwn(versions, wanted.version) ? versions[wanted.version] : undefined;
  if (!isObject(entry)) return false;
  const held = isObject(entry['dist']) ? entry['dist']['integrity'] : undefined;
  if (held === wanted.integrity) return true;
  throw new HyperSyncError(
    codes.publishConflict,
    `${wanted.name}@${wanted.version} is already published with different content.`,
    {
      details: { name: wanted.name, version: wanted.version, published: held ?? null, offered: wanted.integrity },
    },
  );
}

function publishBody(
  request: PublishRequest,
  facts: { name: string; version: string; integrity: string; tarball: string },
): JsonObject {
  const { manifest, tarball, tag } = request;
  const additions = manifest['dist'];
  const dist = {
    ...(typeof additions === 'object' && additions !== null ? additions : {}),
    integrity: facts.integrity,
    // The legacy digest for npm clients from before 2017. HyperSync does not rely on it.
    shasum: createHash('sha1').update(tarball).digest('hex'),
    tarball: facts.tarball,
  };
  return {
    _id: facts.name,
    name: facts.name,
    description: typeof manifest['description'] === 'string' ? manifest['description'] : '',
    'dist-tags': { [tag]: facts.version },
    versions: {
      [facts.version]: { ...manifest, _id: `${facts.name}@${facts.version}`, dist } as unknown as JsonObject,
    },
    access: null,
    _attachments: {
      [`${facts.name}-${facts.version}.tgz`]: {
        content_type: 'application/octet-stream',
        data: Buffer.from(tarball).toString('base64'),
        length: tarball.length,
      },
    },
  };
}
