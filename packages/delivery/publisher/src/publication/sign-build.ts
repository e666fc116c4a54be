/** @file Turns a build into a published version. */
import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { BUNDLE_KINDS } from '@hypersync/manifest';
import { runtimeCapabilities } from '@hypersync/manifest/builds';
import type { StoredBuild } from '../builds.ts';
import { signEvidence, signForNpm } from '../evidence.ts';
import { newestSigner, type Keyring } from '../keyring.ts';
import type { Placement } from '../releases/placement.ts';
import type { PackageFacts, PublishedArtifact } from '../tree/catalog-state.ts';
import { packagePath, shasumOf } from '../tree/npm-metadata.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';

/** A version and its files in the tree. */
export interface NewVersion {
  readonly artifact: PublishedArtifact;
  readonly files: readonly TreeFile[];
}

/** Refuses a version whose main bundle would have the file name of another version's additional bundle. */
export function checkFileNames(name: string, version: string): void {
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

/** Describes a build as a candidate whose signatures are placeholders, which is enough for a plan. */
export function unsignedVersion(build: StoredBuild, placement: Placement | null, now: number): NewVersion {
  const { name, version, tarball, sha512, files, manifest } = build;
  const facts = factsOf(build);
  const artifact: PublishedArtifact = {
    entry: { name, version, tarball: { size: tarball.length, sha512 }, files, bundle: { size: 1, sha512 } },
    facts,
    stage: 'candidate',
    ...(placement !== null && { placement }),
    ...(facts.kind === 'runtime' && !runtimeCapabilities(build).releaseIndex && { stableOnly: true }),
    shasum: shasumOf(tarball),
    published: new Date(now).toISOString(),
    signedBy: '',
    npmSignature: { keyid: '', sig: '' },
    manifest,
  };
  return { artifact, files: [{ path: packagePath(name, version, 'tgz'), bytes: tarball }] };
}

/** Replaces the placeholders of {@link unsignedVersion} with a Sigstore bundle and an npm signature. */
export async function signVersion(
  { artifact, files }: NewVersion,
  build: StoredBuild,
  workspace: Workspace,
  keyring: Keyring,
): Promise<NewVersion> {
  const [signer, npmSigner] = [newestSigner(keyring, 'plugins'), newestSigner(keyring, 'npm')];
  const bundle = await signEvidence(build, workspace, signer);
  return {
    artifact: {
      ...artifact,
      entry: { ...artifact.entry, bundle: { size: bundle.length, sha512: sha512Hex(bundle) } },
      signedBy: signer.id,
      npmSignature: await signForNpm(build, npmSigner),
    },
    files: [...files, { path: packagePath(build.name, build.version, 'sigstore.json'), bytes: bundle }],
  };
}

function factsOf(build: StoredBuild): PackageFacts {
  if (build.mechanism !== null)
    return { kind: 'plugin', mechanism: build.mechanism, interfaceVersion: build.interface };
  if (build.kind !== 'runtime') return { kind: 'library' };
  const { node = `>=${OLDEST_NODE}` } = (build.manifest['engines'] ?? {}) as { readonly node?: string };
  return { kind: 'runtime', entry: 'runtime.mjs', interfaceRange: build.interface, node };
}
