import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { BUNDLE_KINDS, type Revocation, type YankLevel } from '@hypersync/manifest';
import { evidencePolicy, unconfiguredEvidence } from '../additional-evidence/policy.ts';
import { readBuilds, type StoredBuild } from '../builds.ts';
import {
  artifactOf,
  compareVersions,
  isQuarantined,
  withArtifact,
  type CatalogState,
  type PackageFacts,
  type PublishedArtifact,
  type Stage,
} from '../tree/catalog-state.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from './change-catalog.ts';
import { signEvidence, signForNpm } from '../evidence.ts';
import type { Secret } from '@hypersync/registry-client';
import { newestSigner, type Keyring } from '../keyring.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import { reSign } from './re-sign.ts';
import { readSigstore } from '../sigstore/settings.ts';
import { tierContents } from '../tree/tier-manifests.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';

export interface PublishOptions extends ChangeOptions {
  /** The builds to publish, each as `name`, `name@version` or a mechanism ID. Defaults to all builds. */
  readonly only?: readonly string[];
  /**
   * The stage of the new versions. Tiers install `stable` versions immediately.
   * @default 'stable'
   */
  readonly stage?: Stage;
}

/**
 * Signs and publishes the workspace's builds, and renews expiring metadata. It is idempotent.
 * @throws HS-1703 if a published version would change, or HS-1712 if no tier would be complete.
 */
export async function publish(
  workspace: Workspace,
  passphrase: Secret | null,
  options: PublishOptions = {},
): Promise<ChangeResult> {
  const builds = chosen(readBuilds(workspace), options.only ?? []);
  return changeCatalog(workspace, passphrase, options, async (before, { heads, catalog, keyring, now, dryRun }) => {
    const stage = options.stage ?? 'stable';
    const note = (detail: string): void => workspace.onProgress({ step: 'note', detail });
    const fresh = builds.filter((build) => isNew(build, builds, before, note));
    for (const { name, version, mechanism } of fresh) {
      checkFileNames(name, version);
      if (mechanism === null || catalog.mechanisms.some(({ id }) => id === mechanism)) continue;
      note(`${name} is in no tier, because manifests/tier-mapping.json does not list ${mechanism}`);
    }
    const outlook = fresh.reduce((state, build) => withArtifact(state, unsigned(build, stage, now)), before);
    const contents = tierContents(outlook, catalog);
    const tiers = contents.filter(({ missing }) => missing.length === 0).map(({ tier }) => tier.id);
    const policy = evidencePolicy(keyring.records, readSigstore(workspace.directory)?.settings ?? null);
    for (const detail of unconfiguredEvidence(policy, tiers)) note(detail);
    if (dryRun) return { state: outlook, artifacts: [] };
    if (heads.tiers.size === 0 && contents.every((content) => content.missing.length > 0)) {
      const [smallest] = contents;
      throw new HyperSyncError(
        codes.noCompleteTier,
        `No tier is complete: ${smallest?.tier.title} lacks ${smallest?.missing.join(', ')}.`,
      );
    }
    let state = before;
    const artifacts: TreeFile[] = [];
    const names = fresh.map(({ name, version }) => `${name}@${version}`);
    if (names.length > 0)
      workspace.onProgress({ step: 'sign', detail: names.length > 3 ? `${names.length} packages` : names.join(', ') });
    for (const build of fresh) {
      const made = await signBuild(build, workspace, keyring, stage, now);
      artifacts.push(...made.files);
      state = withArtifact(state, made.artifact);
    }
    return { state, artifacts };
  });
}

/**
 * Renews expiring metadata without publishing anything new. It is intended for scheduled jobs.
 * @throws HS-1711 before the first publication.
 */
export async function renew(
  workspace: Workspace,
  passphrase: Secret | null,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before, { heads }) => {
    requirePublished(heads);
    return { state: before, artifacts: [], renewal: true };
  });
}

/** Throws HS-1711 before the first publication. */
export function requirePublished({ timestamp }: TufHeads): void {
  if (timestamp !== null) return;
  throw new HyperSyncError(codes.packageNotFound, 'Nothing has been published from this workspace yet.', {
    hint: 'Run hyper-publish build and hyper-publish publish first.',
  });
}

/**
 * Promotes the given versions, or all candidates if none is given, to `stable`.
 * @throws HS-1711 if a version does not exist or there is no candidate.
 */
export async function promote(
  workspace: Workspace,
  passphrase: Secret | null,
  what: { readonly packages: readonly string[] },
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before) => {
    const candidates = Object.values(before.packages).flatMap((versions) =>
      Object.values(versions).filter(({ stage }) => stage === 'candidate'),
    );
    const wanted = what.packages.length === 0 ? candidates : what.packages.map((id) => named(before, id));
    if (wanted.length === 0) throw new HyperSyncError(codes.packageNotFound, 'There is no candidate to promote.');
    const state = wanted.reduce((next, artifact) => withArtifact(next, { ...artifact, stage: 'stable' }), before);
    return { state, artifacts: [] };
  });
}

export interface YankRequest {
  /** The version to yank, as `name@version`. */
  readonly package: string;
  readonly level: YankLevel | 'none';
  readonly reason: string;
  /** The replacement version to recommend, or null. */
  readonly replacement: string | null;
}

/**
 * Yanks a version, or undoes a yank if the level is `none`.
 * @throws HS-1711 if the version or its replacement does not exist.
 */
export async function yank(
  workspace: Workspace,
  passphrase: Secret | null,
  request: YankRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before, { now, keyring, dryRun }) => {
    const { name, version } = named(before, request.package).entry;
    if (request.replacement !== null) artifactOf(before, name, request.replacement);
    const others = before.yanked.filter((entry) => entry.package !== name || entry.version !== version);
    const { level, reason, replacement } = request;
    const entry =
      level === 'none'
        ? []
        : [
            {
              package: name,
              version,
              level,
              reason,
              replacement,
              at: new Date(now).toISOString(),
            } satisfies Revocation,
          ];
    const state = { ...before, yanked: [...others, ...entry] };
    // A key may have been revoked while the version was quarantined.
    const isLifted = isQuarantined(before, name, version) && level !== 'quarantine';
    return isLifted && !dryRun ? reSign(workspace, state, keyring) : { state, artifacts: [] };
  });
}

function named(state: CatalogState, id: string): PublishedArtifact {
  const cut = id.lastIndexOf('@');
  if (cut <= 0)
    throw new HyperSyncError(
      codes.packageNotFound,
      `${JSON.stringify(id.slice(0, 200))} is not of the form name@version.`,
    );
  return artifactOf(state, packageName(id.slice(0, cut)), id.slice(cut + 1));
}

/** Expands a mechanism ID or `runtime` to its npm package name. */
function packageName(name: string): string {
  if (name.startsWith('@')) return name;
  return name === 'runtime' ? '@hypersync/runtime' : `@hypersync/mechanism-${name}`;
}

function chosen(builds: readonly StoredBuild[], only: readonly string[]): readonly StoredBuild[] {
  if (only.length === 0) return builds;
  const found = new Set<StoredBuild>();
  for (const id of only) {
    const matching = builds.filter((build) => {
      const name = packageName(id.replace(/(?!^)@.*$/, ''));
      return build.name === name && (!/(?!^)@/.test(id) || id.endsWith(`@${build.version}`));
    });
    if (matching.length === 0) {
      const known = builds.map((build) => `${build.name}@${build.version}`);
      throw new HyperSyncError(codes.packageNotFound, `${id} has not been built in this workspace.`, {
        hint: `Builds: ${known.join(', ') || 'none'}.`,
      });
    }
    for (const build of matching) found.add(build);
  }
  return [...found];
}

/**
 * Checks whether a build still needs publishing. A rebuild of a published version with different content is skipped if
 * a later version was also built, and is HS-1703 otherwise.
 */
function isNew(
  build: StoredBuild,
  builds: readonly StoredBuild[],
  state: CatalogState,
  note: (detail: string) => void,
): boolean {
  const held = state.packages[build.name]?.[build.version];
  if (held === undefined) return true;
  if (held.entry.tarball.sha512 === build.sha512) return false;
  const id = `${build.name}@${build.version}`;
  const later = builds.find(({ name, version }) => name === build.name && compareVersions(version, build.version) > 0);
  if (later === undefined)
    throw new HyperSyncError(
      codes.versionImmutable,
      `${id} is already published, and this build has different content.`,
      {
        details: { package: id, published: held.entry.tarball.sha512, built: build.sha512 },
      },
    );
  note(`skipping the rebuilt ${id}, which is already published; ${later.version} supersedes it`);
  return false;
}

/** Refuses a version whose main bundle would have the file name of another version's additional bundle. */
function checkFileNames(name: string, version: string): void {
  const kind = BUNDLE_KINDS.find((suffix) => version.endsWith(`.${suffix}`));
  if (kind === undefined) return;
  throw new HyperSyncError(
    codes.versionStampFailed,
    `${name}@${version} ends in .${kind}, which names a kind of bundle.`,
    {
      hint: 'Delete its files from builds/, and build it with another --version.',
    },
  );
}

/** Describes a build as a published artifact with empty signatures, for planning. */
function unsigned(build: StoredBuild, stage: Stage, now: number): PublishedArtifact {
  return {
    entry: {
      name: build.name,
      version: build.version,
      tarball: { size: build.tarball.length, sha512: build.sha512 },
      files: build.files,
      bundle: { size: 0, sha512: '' },
    },
    facts: factsOf(build),
    stage,
    published: new Date(now).toISOString(),
    signedBy: '',
    npmSignature: { keyid: '', sig: '' },
    manifest: build.manifest,
  };
}

async function signBuild(
  build: StoredBuild,
  workspace: Workspace,
  keyring: Keyring,
  stage: Stage,
  now: number,
): Promise<{ artifact: PublishedArtifact; files: readonly TreeFile[] }> {
  const [signer, npmSigner] = [newestSigner(keyring, 'plugins'), newestSigner(keyring, 'npm')];
  const bundle = await signEvidence(build, workspace, signer);
  const plain = unsigned(build, stage, now);
  const artifact: PublishedArtifact = {
    ...plain,
    entry: { ...plain.entry, bundle: { size: bundle.length, sha512: sha512Hex(bundle) } },
    signedBy: signer.id,
    npmSignature: await signForNpm(build, npmSigner),
  };
  const path = (extension: 'tgz' | 'sigstore.json'): string => packagePath(build.name, build.version, extension);
  const files = [
    { path: path('tgz'), bytes: build.tarball },
    { path: path('sigstore.json'), bytes: bundle },
  ];
  return { artifact, files };
}

function factsOf(build: StoredBuild): PackageFacts {
  if (build.mechanism !== null)
    return { kind: 'plugin', mechanism: build.mechanism, interfaceVersion: build.interface };
  return { kind: 'runtime', entry: 'runtime.mjs', interfaceRange: build.interface, node: `>=${OLDEST_NODE}` };
}
