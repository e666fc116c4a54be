import { codes, HyperSyncError, isHyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { LRUCache } from 'lru-cache';
import { isSuccessorPath, tierCovers, yankOf } from '@hypersync/manifest';
import { admit, licenseNeeded, notFound, refuseQuarantined, tierOf, type Needed } from './access.ts';
import type { Identity } from './authentication.ts';
import { bytesContent, JSON_TYPE, jsonContent, tarballContent, type Content, type Redirect } from './content.ts';
import { advisoriesFor, type AuditedVersions } from './http/audit.ts';
import { resolveInstaller, resolveInstallScript } from './install-routes.ts';
import { METADATA_PACKAGE, type MetadataPackages } from './metadata-package.ts';
import { resolveMetadataPackage } from './metadata-routes.ts';
import { distTags, renderPackument, versionManifest, visibleVersions, type Visibility } from './packument-view.ts';
import type { Address, Resource } from './resource.ts';
import { searchResults } from './search.ts';
import { servedSuccessors } from './tree/release-files.ts';
import type { TarballStore } from './tree/tarball-store.ts';
import { baseOf, bundlePath, readFileOf, tarballPath, versionIn } from './tree/tree-files.ts';
import type { Package, Tree } from './tree/tree.ts';

/** An authenticated request for a resource. */
export interface ResourceRequest {
  readonly address: Address;
  readonly identity: Identity;
  /** Whether the client requested npm's abbreviated packument. */
  readonly abbreviated: boolean;
  /** Whether the client keeps its password to itself until it gets a 401. */
  readonly awaitsChallenge?: boolean;
  /** The body of an audit request. */
  readonly audited?: AuditedVersions | undefined;
}

/** The caches that outlive a snapshot of the tree. */
interface Caches {
  readonly tarballs: TarballStore;
  readonly metadata: MetadataPackages;
}

export interface Resolver {
  /** Authorizes a request and resolves its content. Throws a HyperSyncError if it is denied or not found. */
  resolve(request: ResourceRequest): Promise<Content | Redirect>;
}

const ABBREVIATED_TYPE = 'application/vnd.npm.install-v1+json; charset=utf-8';
const PACKUMENT_CACHE_BYTES = 64 * 1024 * 1024;

/** The resources whose content depends on the caller's tier. */
const LISTS: ReadonlySet<Resource['kind']> = new Set(['packument', 'dist-tags', 'version', 'search']);
const CHALLENGE = 'A proxy must send a license as its password. Without a license, add /tiers/core/ to its URL.';

/** Creates the request resolver for one snapshot of the tree. It caches rendered packuments for its own lifetime. */
export function createResolver(tree: Tree, caches: Caches, origin: string): Resolver {
  const rendered = new LRUCache<string, Content>({ maxSize: PACKUMENT_CACHE_BYTES });
  const byBase = new Map([...tree.packages.keys()].map((name) => [baseOf(name), name]));
  let served: ReadonlySet<string> | undefined;
  const successors = async (): Promise<ReadonlySet<string>> => (served ??= await servedSuccessors(tree));
  const context: Context = { ...caches, tree, origin, rendered, byBase, successors };
  return {
    async resolve({ address, identity, abbreviated, awaitsChallenge = false, audited }) {
      const { resource, view, query } = address;
      const name = nameIn(context, resource);
      const needed = neededBy(tree, resource, name);
      const tier = admit(identityFor(tree, identity, { resource, name, needed }), needed, view);
      // Such a client would be given CORE's lists of versions, whatever license it has.
      if (awaitsChallenge && identity.kind === 'anonymous' && view === null && LISTS.has(resource.kind))
        throw new HyperSyncError(codes.licenseRequired, CHALLENGE);
      if (audited !== undefined)
        return jsonContent(advisoriesFor(tree, view ?? tier, audited, origin), 'private-revalidate');
      try {
        if (name === METADATA_PACKAGE) return await resolveMetadataPackage(context, resource, { tier, view });
        // A tier view hides packages outside its tier, even if the license covers them.
        if (view !== null && name !== null && tree.views.get(view)?.has(name) !== true) throw notFound();
        return await resolveAdmitted(context, { resource, query, identity, abbreviated, visibility: { tier, view } });
      } catch (error) {
        // Anonymous callers get 401 instead of 404, even for a missing version of a CORE package.
        const missing = isHyperSyncError(error) && error.code === codes.resourceNotFound;
        throw missing && needed !== 'open' && identity.kind === 'anonymous' ? licenseNeeded() : error;
      }
    },
  };
}

interface Admitted {
  readonly resource: Resource;
  readonly query: URLSearchParams;
  readonly identity: Identity;
  readonly abbreviated: boolean;
  readonly visibility: Visibility;
}

async function resolveAdmitted(
  context: Context,
  { resource, query, identity, abbreviated, visibility }: Admitted,
): Promise<Content | Redirect> {
  const { tree } = context;
  switch (resource.kind) {
    case 'ping':
      return jsonContent({}, 'public-revalidate');
    case 'whoami':
      return whoami(identity);
    case 'keys':
      return tree.npmKeys === null ? throwNotFound() : bytesContent(tree.npmKeys, JSON_TYPE, 'public-revalidate');
    case 'search':
      return jsonContent(searchResults(tree, visibility, query), 'private-revalidate');
    case 'packument':
      return packument(context, packageOf(context, resource.name), visibility, abbreviated);
    case 'dist-tags': {
      const pkg = packageOf(context, resource.name);
      return jsonContent(distTags(tree, pkg, visibleVersions(tree, pkg, visibility), visibility), 'private-revalidate');
    }
    case 'version':
      return version(context, resource, visibility);
    case 'tarball':
      return tarball(context, resource);
    case 'bundle':
    case 'attestations':
      return bundle(context, resource);
    case 'tuf-metadata':
    case 'tuf-target':
      return tuf(context, resource);
    case 'install-script':
      return resolveInstallScript(context);
    case 'installer':
      return resolveInstaller(context, resource);
    case 'audit':
    case 'unknown':
      return throwNotFound();
  }
}

interface Context extends Caches {
  readonly tree: Tree;
  readonly origin: string;
  readonly rendered: LRUCache<string, Content>;
  /** Full package names by unscoped name, such as `mechanism-raft`. */
  readonly byBase: ReadonlyMap<string, string>;
  /** See {@link servedSuccessors}. */
  readonly successors: () => Promise<ReadonlySet<string>>;
}

/** Returns the package that a resource belongs to, if any. Versions are looked up only after authorization. */
function nameIn(context: Context, resource: Resource): string | null {
  if ('name' in resource) return resource.name;
  return resource.kind === 'bundle' ? (context.byBase.get(resource.base) ?? resource.base) : null;
}

/**
 * Returns the tier that a resource requires. TUF metadata is public, because every client must see the 404 that ends
 * the root chain.
 */
function neededBy(tree: Tree, resource: Resource, name: string | null): Needed {
  switch (resource.kind) {
    case 'ping':
    case 'keys':
    case 'install-script':
    case 'installer':
    case 'tuf-metadata':
      return 'open';
    case 'search':
    case 'audit':
    case 'whoami':
      return 'core';
    case 'tuf-target':
      return resource.tier ?? 'open';
    case 'packument':
    case 'dist-tags':
    case 'version':
    case 'tarball':
    case 'bundle':
    case 'attestations':
    case 'unknown':
      if (name === METADATA_PACKAGE) return 'core';
      return name === null ? null : tierOf(tree, name, fileVersion(resource, name));
  }
}

/**
 * Returns the identity under which a request is authorized. A license that has expired or has been replaced by one for
 * a lower tier keeps access to the manifests, and to the files that were published before it ended. A lost host can
 * therefore be replaced with the release that its cluster runs.
 */
function identityFor(tree: Tree, identity: Identity, { resource, name, needed }: Demand): Identity {
  if (identity.kind === 'anonymous' || identity.ended === undefined || needed === 'open' || needed === null)
    return identity;
  if (identity.kind === 'licensed' && tierCovers(identity.tier, needed)) return identity;
  const times = name === null ? undefined : tree.packages.get(name)?.packument['time'];
  const wanted = name === null ? null : fileVersion(resource, name);
  const published = isObject(times) && wanted !== null ? times[wanted] : undefined;
  const inTime = identity.ended.filter(
    ({ until }) => resource.kind === 'tuf-target' || (typeof published === 'string' && Date.parse(published) <= until),
  );
  const covering = inTime.find(({ tier }) => tierCovers(tier, needed));
  return covering ?? (identity.kind === 'refused' ? inTime.at(-1) : undefined) ?? identity;
}

interface Demand {
  readonly resource: Resource;
  readonly name: string | null;
  readonly needed: Needed;
}

/** Returns the version whose file a resource is. Other resources list only the versions that the caller may see. */
function fileVersion(resource: Resource, name: string): string | null {
  if (resource.kind === 'tarball') return versionIn(resource.file, name, '.tgz');
  return resource.kind === 'bundle' || resource.kind === 'attestations' ? resource.version : null;
}

function throwNotFound(): never {
  throw notFound();
}

function whoami(identity: Identity): Content {
  if (identity.kind !== 'licensed') throw licenseNeeded();
  return jsonContent({ username: identity.customer, tier: identity.tier }, 'private-revalidate');
}

function packageOf(context: Context, name: string): Package {
  return context.tree.packages.get(name) ?? throwNotFound();
}

function packument(context: Context, pkg: Package, visibility: Visibility, abbreviated: boolean): Content {
  const form = abbreviated ? 'abbreviated' : 'full';
  const key = `${visibility.view ?? '-'} ${visibility.tier} ${form} ${pkg.name}`;
  const known = context.rendered.get(key);
  if (known !== undefined) return known;
  const bytes = renderPackument(context.tree, pkg, visibility, context.origin, form) ?? throwNotFound();
  const content = {
    ...bytesContent(bytes, abbreviated ? ABBREVIATED_TYPE : JSON_TYPE, 'private-revalidate'),
    negotiated: true,
  };
  context.rendered.set(key, content, { size: bytes.length });
  return content;
}

function version(
  context: Context,
  { name, version: asked }: { name: string; version: string },
  visibility: Visibility,
): Content {
  const pkg = packageOf(context, name);
  const visible = visibleVersions(context.tree, pkg, visibility);
  const wanted = distTags(context.tree, pkg, visible, visibility)[asked] ?? asked;
  refuseQuarantined(context.tree, name, wanted);
  if (!visible.includes(wanted)) throw notFound();
  return jsonContent(versionManifest(context.tree, pkg, wanted, visibility, context.origin), 'private-revalidate');
}

async function tarball(context: Context, { name, file }: { name: string; file: string }): Promise<Content | Redirect> {
  const pkg = packageOf(context, name);
  const wanted = versionIn(file, name, '.tgz');
  if (wanted === null || !isKnown(context.tree, pkg, wanted)) throw notFound();
  refuseQuarantined(context.tree, name, wanted);
  return tarballContent(await context.tarballs.read(tarballPath(name, wanted), pkg.versions.get(wanted) ?? null));
}

/**
 * Checks whether a version is listed or yanked. A yanked version may be absent from the packument but must stay
 * downloadable for existing lock files.
 */
function isKnown(tree: Tree, pkg: Package, wanted: string): boolean {
  return pkg.versions.has(wanted) || yankOf(tree.revocations, pkg.name, wanted) !== null;
}

type Evidence = Extract<Resource, { kind: 'bundle' | 'attestations' }>;

function bundle(context: Context, resource: Evidence): Content {
  const pkg = packageOf(context, nameIn(context, resource) ?? '');
  const { version: wanted } = resource;
  if (!isKnown(context.tree, pkg, wanted)) throw notFound();
  const path = bundlePath(pkg.name, wanted, resource.kind === 'bundle' ? resource.additional : undefined);
  refuseQuarantined(context.tree, pkg.name, wanted);
  const bytes = context.tree.bundles.get(path) ?? throwNotFound();
  if (resource.kind === 'bundle') return bytesContent(bytes, JSON_TYPE, 'private-revalidate');
  const value = parseJson(bytes, {
    maxBytes: LIMITS.bundleBytes,
    maxDepth: LIMITS.manifestDepth,
    source: path,
  });
  return jsonContent(
    { attestations: [{ predicateType: predicateTypeOf(value), bundle: value }] },
    'private-revalidate',
  );
}

/** Returns the text for npm's required field `predicateType`, which is empty for a bundle that signs no statement. */
function predicateTypeOf(bundle: JsonValue): string {
  const envelope = isObject(bundle) ? bundle['dsseEnvelope'] : undefined;
  const payload = isObject(envelope) ? envelope['payload'] : undefined;
  if (typeof payload !== 'string') return '';
  const statement = parseJson(Buffer.from(payload, 'base64'), {
    maxBytes: LIMITS.bundleBytes,
    maxDepth: LIMITS.manifestDepth,
    source: 'statement',
  });
  const type = isObject(statement) ? statement['predicateType'] : undefined;
  return typeof type === 'string' ? type : '';
}

/**
 * Serves a TUF file. Only the timestamp is mutable; every other name includes a version or digest. Roots newer than
 * this snapshot are hidden, because clients probe for them and would get inconsistent metadata.
 */
async function tuf(
  { tree, successors }: Context,
  resource: Resource & { kind: 'tuf-metadata' | 'tuf-target' },
): Promise<Content> {
  if (resource.file === 'timestamp.json') return bytesContent(tree.timestamp, JSON_TYPE, 'public-revalidate');
  if (Number(/^(\d+)\.root\.json$/.exec(resource.file)?.[1] ?? 0) > tree.rootVersion) throw notFound();
  const tier = resource.kind === 'tuf-target' ? resource.tier : null;
  const targets = tier === null ? 'targets' : `targets/${tier}`;
  const folder = resource.kind === 'tuf-metadata' ? 'metadata' : targets;
  const bytes = await readFileOf(tree.directory, `tuf/${folder}/${resource.file}`, LIMITS.tufTargetsBytes);
  if (bytes === null) throw notFound();
  if (isSuccessorPath(resource.file)) {
    if (!(await successors()).has(`${folder}/${resource.file}`)) throw notFound();
    // A revocation withdraws these files, so a cache in front of the server must ask again.
    return bytesContent(bytes, JSON_TYPE, 'public-revalidate');
  }
  return bytesContent(bytes, JSON_TYPE, tier === null ? 'public-for-ever' : 'private-for-ever');
}
