/** @file The requests with which a publisher fills a standard npm registry and keeps it current. */
import {
  codes,
  HyperSyncError,
  sha512Hex,
  sha512Integrity,
  toUtf8,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { createHash } from 'node:crypto';
import { appendPath, checkVersion, splitName } from './http/address.ts';
import { createConnection, type Connection, type ConnectionOptions } from './connection.ts';
import { downloadUnsigned } from './download.ts';
import { isGzip } from './http/response.ts';
import { npmFetch } from './npm-fetch.ts';
import { compareWithDist, distOf, fetchPackument, packumentUrl, tarballUrl } from './packument.ts';
import { withRetries } from './retry.ts';

/** One version to publish. */
export interface NpmUpload {
  /** The tarball's package.json, plus any extra `dist` fields such as signatures. */
  readonly manifest: Readonly<Record<string, unknown>>;
  readonly tarball: Uint8Array;
  readonly tag: string;
}

/** What a registry lists for a package. Both maps are empty if it does not have the package. */
export interface NpmListing {
  readonly name: string;
  readonly versions: ReadonlyMap<string, { readonly dist: JsonObject; readonly deprecated: string }>;
  readonly tags: ReadonlyMap<string, string>;
}

/** Registries disagree on the status for a version that already exists. */
const CONFLICT_STATUSES: ReadonlySet<unknown> = new Set([400, 403, 409, 422]);
/** The pauses after which an uploaded version must be listed. GitLab and CodeArtifact list it with a delay. */
const LISTING_PAUSES_MS = [250, 500, 1000, 2000, 4000, 8000, 15_000, 30_000];

/** A standard npm registry to publish to. Every method may be repeated, and takes names as the registry has them. */
export class NpmTarget implements Disposable {
  readonly #connection: Connection;

  /** @throws HS-1405 if the address is not acceptable. */
  constructor(options: ConnectionOptions) {
    this.#connection = createConnection(options);
  }

  /** The scope that the registry demands, or null if packages keep their names. */
  get scope(): string | null {
    return this.#connection.scope;
  }

  /** @throws HS-1418 if the registry names another origin for its tarballs, which hosts refuse. */
  async list(name: string): Promise<NpmListing> {
    const listing = listingOf(name, await packumentIfAny(this.#connection, name));
    const newest = [...listing.versions].at(-1);
    if (newest !== undefined) tarballUrl(newest[1].dist, `${name}@${newest[0]}`, this.#connection.base);
    return listing;
  }

  /** Downloads a listed version. Returns null if the registry sends something else than it lists. */
  download({ name, versions }: NpmListing, version: string): Promise<Uint8Array | null> {
    const { dist = {} } = versions.get(version) ?? {};
    const url = tarballUrl(dist, `${name}@${version}`, this.#connection.base);
    const isListed = (bytes: Uint8Array): boolean => isGzip(bytes) && compareWithDist(dist, bytes) !== 'different';
    return downloadUnsigned(this.#connection, url, isListed);
  }

  /**
   * Checks that a listed version has the given tarball.
   * @throws HS-1409 if it has another.
   */
  async checkContent({ name, versions }: NpmListing, version: string, tarball: Uint8Array): Promise<void> {
    const { dist = {} } = versions.get(version) ?? {};
    const id = `${name}@${version}`;
    const comparison = compareWithDist(dist, tarball);
    if (comparison === 'same') return;
    if (comparison === 'no-digest') {
      const url = tarballUrl(dist, id, this.#connection.base);
      if ((await downloadUnsigned(this.#connection, url, (held) => Buffer.compare(held, tarball) === 0)) !== null)
        return;
    }
    const offered = sha512Integrity(sha512Hex(tarball));
    throw new HyperSyncError(codes.publishConflict, `${id} is already published with different content.`, {
      details: { name, version, published: dist['integrity'] ?? dist['shasum'] ?? null, offered },
    });
  }

  /**
   * Uploads a version. Returns `exists` if the registry has it with the same content, such as after a lost response.
   * @throws HS-1409 if it has the version with other content.
   */
  async publish(upload: NpmUpload): Promise<'published' | 'exists'> {
    const { base, policy, retry } = this.#connection;
    const name = String(upload.manifest['name']);
    const version = checkVersion(String(upload.manifest['version']));
    const url = packumentUrl(base, name);
    const body = toUtf8(JSON.stringify(publishBody(base, name, version, upload)));
    const exists = async (): Promise<boolean> => {
      // The loop below retries the check together with the upload.
      const once = { ...this.#connection, retry: { ...retry, retries: 0 } };
      const listing = listingOf(name, await packumentIfAny(once, name));
      if (listing.versions.has(version)) await this.checkContent(listing, version, upload.tarball);
      return listing.versions.has(version);
    };
    return withRetries(retry, async () => {
      if (await exists()) return 'exists';
      try {
        await npmFetch(policy, url, { method: 'PUT', body });
        return 'published';
      } catch (error) {
        // A concurrent publisher may have won the race. That is fine if it published the same bytes.
        if (CONFLICT_STATUSES.has(statusOf(error)) && (await exists())) return 'exists';
        throw error;
      }
    });
  }

  /**
   * Waits until the registry lists the versions that it has accepted.
   * @throws HS-1417 if it does not within a minute.
   */
  async listWith(name: string, versions: readonly string[]): Promise<NpmListing> {
    const { wait, signal } = this.#connection.retry;
    for (let attempt = 0; ; attempt++) {
      const listing = await this.list(name);
      const absent = versions.find((version) => !listing.versions.has(version));
      if (absent === undefined) return listing;
      const pause = LISTING_PAUSES_MS[attempt];
      if (pause === undefined)
        throw new HyperSyncError(codes.unexpectedResponse, `${name}@${absent} was accepted, but is not listed.`);
      await wait(pause, signal);
    }
  }

  /**
   * Points a tag at a version, or removes the tag if the version is null.
   * @returns False if the tag is `latest` and only an upload can move it, which Nexus answers with 400.
   */
  async setTag(name: string, tag: string, version: string | null): Promise<boolean> {
    const { base, policy, retry } = this.#connection;
    const { scope, base: unscoped } = splitName(name);
    const url = appendPath(base, `-/package/@${scope}%2f${unscoped}/dist-tags/${encodeURIComponent(tag)}`);
    const request =
      version === null
        ? ({ method: 'DELETE' } as const)
        : ({ method: 'PUT', body: toUtf8(JSON.stringify(version)) } as const);
    try {
      await withRetries(retry, () => npmFetch(policy, url, request));
      return true;
    } catch (error) {
      if (tag === 'latest' && statusOf(error) === 400) return false;
      throw error;
    }
  }

  /**
   * Sets the deprecation messages of versions as `npm deprecate` does. An empty message ends a deprecation.
   * @returns False if the registry has no such function, which Gitea 1.25 and GitHub Packages answer with 400.
   */
  async deprecate(name: string, messages: ReadonlyMap<string, string>): Promise<boolean> {
    const { base, policy, retry } = this.#connection;
    const { _attachments, ...packument } = await fetchPackument(this.#connection, name, 'application/json');
    const versions = entriesOf(packument['versions']).map(([version, manifest]) => {
      const deprecated = messages.get(version);
      return [version, deprecated === undefined || !isObject(manifest) ? manifest : { ...manifest, deprecated }];
    });
    const body = toUtf8(JSON.stringify({ ...packument, versions: Object.fromEntries(versions) as JsonObject }));
    // GitLab tells this request from an upload by the header.
    const request = { method: 'PUT', body, headers: { 'npm-command': 'deprecate' } } as const;
    try {
      await withRetries(retry, () => npmFetch(policy, packumentUrl(base, name), request));
      return true;
    } catch (error) {
      if ([400, 405, 501].some((status) => status === statusOf(error))) return false;
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#connection.transport.close();
  }
}

function statusOf(error: unknown): unknown {
  return error instanceof HyperSyncError ? error.details['status'] : undefined;
}

/** Returns a package's packument, which is empty if the registry does not have the package. */
async function packumentIfAny(connection: Connection, name: string): Promise<JsonObject> {
  try {
    return await fetchPackument(connection, name, 'application/json');
  } catch (error) {
    if (statusOf(error) === 404 || statusOf(error) === 400) return {};
    throw error;
  }
}

function entriesOf(value: JsonValue | undefined): readonly (readonly [string, JsonValue | undefined])[] {
  return isObject(value) ? Object.entries(value) : [];
}

function listingOf(name: string, packument: JsonObject): NpmListing {
  const versions = entriesOf(packument['versions']).flatMap(([version, manifest]) => {
    if (!isObject(manifest)) return [];
    const deprecated = typeof manifest['deprecated'] === 'string' ? manifest['deprecated'] : '';
    return [[version, { dist: distOf(packument, version) ?? {}, deprecated }] as const];
  });
  const tags = entriesOf(packument['dist-tags']).flatMap(([tag, version]) =>
    typeof version === 'string' ? [[tag, version] as const] : [],
  );
  return { name, versions: new Map(versions), tags: new Map(tags) };
}

function publishBody(base: URL, name: string, version: string, { manifest, tarball, tag }: NpmUpload): object {
  const dist = {
    ...(isObject(manifest['dist']) && manifest['dist']),
    integrity: sha512Integrity(sha512Hex(tarball)),
    // The legacy digest, which is the only one that GitLab and Azure Artifacts list.
    shasum: createHash('sha1').update(tarball).digest('hex'),
    tarball: appendPath(base, `${name}/-/${splitName(name).base}-${version}.tgz`).href,
  };
  return {
    _id: name,
    name,
    description: typeof manifest['description'] === 'string' ? manifest['description'] : '',
    'dist-tags': { [tag]: version },
    versions: { [version]: { ...manifest, _id: `${name}@${version}`, dist } },
    access: null,
    _attachments: {
      [`${name}-${version}.tgz`]: {
        content_type: 'application/octet-stream',
        data: Buffer.from(tarball).toString('base64'),
        length: tarball.length,
      },
    },
  };
}
