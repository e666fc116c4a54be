import { codes, HyperSyncError, sha512Hex, sha512Integrity, toUtf8, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { createHash } from 'node:crypto';
import { appendPath, checkVersion, splitName } from './http/address.ts';
import { createConnection, type Connection, type ConnectionOptions } from './connection.ts';
import { downloadUnsigned } from './download.ts';
import { npmFetch } from './npm-fetch.ts';
import { compareWithDist, distOf, fetchPackument, packumentUrl, tarballUrl } from './packument.ts';
import { withRetries } from './retry.ts';

/** A package to publish, and the npm registry to publish it to. */
export interface PublishRequest extends ConnectionOptions {
  /** The tarball's package.json, plus any extra `dist` fields such as signatures. */
  readonly manifest: Readonly<Record<string, unknown>>;
  readonly tarball: Uint8Array;
  readonly tag: string;
}

/**
 * Publishes a package to a standard npm registry. It is idempotent: if the version exists with the same digest, such as
 * after a lost response, it returns `exists`.
 * @throws HS-1409 if the version exists with a different digest.
 */
export async function publishPackage(request: PublishRequest): Promise<'published' | 'exists'> {
  const connection = createConnection(request);
  const { base, policy, transport, retry } = connection;
  const name = String(request.manifest['name']);
  const version = checkVersion(String(request.manifest['version']));
  const url = packumentUrl(base, name);
  const offered = { name, version, integrity: sha512Integrity(sha512Hex(request.tarball)), bytes: request.tarball };
  const tarball = appendPath(base, `${name}/-/${splitName(name).base}-${version}.tgz`).href;
  const upload = toUtf8(JSON.stringify(publishBody(request, { ...offered, tarball })));
  // The loop below retries the check together with the upload.
  const exists = (): Promise<boolean> => isPublished({ ...connection, retry: { ...retry, retries: 0 } }, offered);
  try {
    return await withRetries(retry, async () => {
      if (await exists()) return 'exists';
      try {
        await npmFetch(policy, url, { accept: 'application/json', upload });
        return 'published';
      } catch (error) {
        // A concurrent publisher may have won the race. That is fine if it published the same bytes.
        const status = error instanceof HyperSyncError ? error.details['status'] : undefined;
        if (CONFLICT_STATUSES.has(status) && (await exists())) return 'exists';
        throw error;
      }
    });
  } finally {
    transport.close();
  }
}

/** Returns the version of a package that an npm registry tags `latest`, or null if there is none. */
export async function latestVersion(options: ConnectionOptions, name: string): Promise<string | null> {
  const connection = createConnection(options);
  try {
    const tags = (await packumentIfAny(connection, name))['dist-tags'];
    return isObject(tags) && typeof tags['latest'] === 'string' ? tags['latest'] : null;
  } finally {
    connection.transport.close();
  }
}

/** Returns a package's packument, which is empty if the registry does not have the package. */
async function packumentIfAny(connection: Connection, name: string): Promise<JsonObject> {
  try {
    return await fetchPackument(connection, name, 'application/json');
  } catch (error) {
    const status = error instanceof HyperSyncError ? error.details['status'] : undefined;
    if (status === 404 || status === 400) return {};
    throw error;
  }
}

/** Registries disagree on the status for a version that already exists. */
const CONFLICT_STATUSES: ReadonlySet<unknown> = new Set([400, 403, 409, 422]);

/** Checks whether the version is published. Throws HS-1409 if it is published with different content. */
async function isPublished(
  connection: Connection,
  { name, version, integrity, bytes }: { name: string; version: string; integrity: string; bytes: Uint8Array },
): Promise<boolean> {
  const dist = distOf(await packumentIfAny(connection, name), version);
  if (dist === null) return false;
  const id = `${name}@${version}`;
  const comparison = compareWithDist(dist, bytes);
  if (comparison === 'same') return true;
  if (comparison === 'no-digest') {
    const isOffered = (held: Uint8Array): boolean => Buffer.compare(held, bytes) === 0;
    if ((await downloadUnsigned(connection, tarballUrl(dist, id, connection.base), isOffered)) !== null) return true;
  }
  throw new HyperSyncError(codes.publishConflict, `${id} is already published with different content.`, {
    details: { name, version, published: dist['integrity'] ?? dist['shasum'] ?? null, offered: integrity },
  });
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
