import { sha512Hex } from '@hypersync/base';
import { signsInHsm } from '../additional-evidence/policy.ts';
import { isQuarantined, withArtifact, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { findBuild } from '../builds.ts';
import { npmKeyId, signEvidence, signForNpm } from '../evidence.ts';
import { genuineTarball } from './genuine-tarball.ts';
import { isInToken, newestSigner, type Keyring } from '../keyring.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Replaces the Sigstore bundles and npm signatures made by revoked keys, and the bundles made by key files once the
 * package key is in an HSM. Quarantined versions get no new signature until their quarantine is lifted.
 * @throws HS-1711 if only a revoked key vouches for a version's bytes.
 */
export async function reSign(
  workspace: Workspace,
  state: CatalogState,
  keyring: Keyring,
): Promise<{ state: CatalogState; artifacts: readonly TreeFile[] }> {
  const files: TreeFile[] = [];
  let next = state;
  for (const artifact of Object.values(state.packages).flatMap((versions) => Object.values(versions))) {
    const { name, version } = artifact.entry;
    const outdated = outdatedSignatures(artifact, keyring);
    if ((!outdated.bundle && !outdated.npm) || isQuarantined(state, name, version)) continue;
    // The old statement is no evidence of the sources, because the holder of a stolen key may have written it.
    const sources = findBuild(workspace, { name, version, sha512: artifact.entry.tarball.sha512 })?.sources;
    const subject = { name, version, sources, tarball: genuineTarball(workspace, artifact, keyring.records) };
    // This restores the tarball if the thief has replaced it. An unchanged file is not written.
    files.push({ path: packagePath(name, version, 'tgz'), bytes: subject.tarball });
    let signed = artifact;
    if (outdated.npm) signed = { ...signed, npmSignature: await signForNpm(subject, newestSigner(keyring, 'npm')) };
    if (outdated.bundle) {
      const signer = newestSigner(keyring, 'plugins');
      const bytes = await signEvidence(subject, workspace, signer);
      const bundle = { size: bytes.length, sha512: sha512Hex(bytes) };
      signed = { ...signed, entry: { ...signed.entry, bundle }, signedBy: signer.id };
      files.push({ path: packagePath(name, version, 'sigstore.json'), bytes });
    }
    next = withArtifact(next, signed);
  }
  return { state: next, artifacts: files };
}

/** Checks which of a version's two signatures must be replaced. */
function outdatedSignatures({ signedBy, npmSignature }: PublishedArtifact, { records }: Keyring) {
  const revoked = records.filter((record) => record.state === 'revoked');
  const lacksHsm = signsInHsm(records) && !records.some((key) => key.id === signedBy && isInToken(key));
  return {
    bundle: lacksHsm || revoked.some(({ id }) => id === signedBy),
    npm: revoked.some(({ spki }) => npmKeyId(Buffer.from(spki, 'base64')) === npmSignature.keyid),
  };
}
