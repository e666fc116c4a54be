import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import { readBuilds, type StoredBuild } from './builds.ts';
import { withArtifact, yankLevel, type CatalogState, type PublishedArtifact } from './catalog-state.ts';
import { npmKeyId, signEvidence, signForNpm } from './evidence.ts';
import { newestSigner, type Keyring } from './keyring.ts';
import { packagePath } from './npm-metadata.ts';
import type { TreeFile } from './tree-transaction.ts';
import type { Workspace } from './workspace.ts';

/**
 * Replaces the Sigstore bundles or npm signatures made by revoked keys. It re-signs only versions that were built in
 * this workspace, because the holder of a stolen key may have added other tarballs to the tree.
 * @throws HS-1711 if a version has no matching build.
 */
export async function reSign(
  workspace: Workspace,
  state: CatalogState,
  keyring: Keyring,
  role: 'plugins' | 'npm',
): Promise<{ state: CatalogState; artifacts: readonly TreeFile[] }> {
  const revoked = revokedKeys(keyring, role);
  const builds = readBuilds(workspace);
  const files: TreeFile[] = [];
  let next = state;
  for (const artifact of Object.values(state.packages).flatMap((versions) => Object.values(versions))) {
    const { entry, signedBy, npmSignature } = artifact;
    const [bundleCounts, npmCounts] = [!revoked.has(signedBy), !revoked.has(npmSignature.keyid)];
    if ((bundleCounts && npmCounts) || isQuarantined(state, artifact)) continue;
    const build = buildOf(artifact, builds);
    let signed = artifact;
    if (!npmCounts) signed = { ...signed, npmSignature: await signForNpm(build, newestSigner(keyring, 'npm')) };
    if (!bundleCounts) {
      const signer = newestSigner(keyring, 'plugins');
      const bytes = await signEvidence(build, workspace, signer);
      const bundle = { size: bytes.length, sha512: sha512Hex(bytes) };
      signed = { ...signed, entry: { ...entry, bundle }, signedBy: signer.id };
      files.push({ path: packagePath(entry.name, entry.version, 'sigstore.json'), bytes });
    }
    next = withArtifact(next, signed);
  }
  return { state: next, artifacts: files };
}

/** Returns the revoked keys of a role, by the IDs that bundles or packuments use. */
function revokedKeys({ records }: Keyring, role: 'plugins' | 'npm'): ReadonlySet<string> {
  const revoked = records.filter((record) => record.role === role && record.state === 'revoked');
  return new Set(revoked.map(({ id, spki }) => (role === 'npm' ? npmKeyId(Buffer.from(spki, 'base64')) : id)));
}

function buildOf({ entry }: PublishedArtifact, builds: readonly StoredBuild[]): StoredBuild {
  const { name, version, tarball } = entry;
  const build = builds.find((candidate) => candidate.name === name && candidate.version === version);
  if (build?.sha512 === tarball.sha512) return build;
  throw new HyperSyncError(
    codes.packageNotFound,
    `${name}@${version} cannot be re-signed, because this workspace has no matching build.`,
    {
      hint: `Rebuild it from the same sources, or yank it with: hyper-publish yank ${name}@${version} --level quarantine --reason TEXT.`,
    },
  );
}

function isQuarantined(state: CatalogState, { entry }: PublishedArtifact): boolean {
  return yankLevel(state, entry.name, entry.version) === 4;
}
