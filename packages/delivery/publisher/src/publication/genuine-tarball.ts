import { verify } from 'node:crypto';
import { join } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import type { ArtifactEntry } from '@hypersync/manifest';
import { verifyEvidence, type ArtifactRules } from '@hypersync/trust';
import type { PublishedArtifact } from '../tree/catalog-state.ts';
import { readBounded } from '../durable-files.ts';
import { npmSignedText } from '../evidence.ts';
import type { KeyRecord } from '../keyring.ts';
import { fileBase, packagePath } from '../tree/npm-metadata.ts';
import { signerPolicy } from './release.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Returns the tarball of a published version, if evidence other than a revoked key's signature shows that this vendor
 * published it. The holder of a stolen key may have written to the tree, so the tree alone proves nothing. The proof is
 * either a build in the workspace, or the version's other signature, checked against the workspace's own key list.
 * @throws HS-1711 if there is no such proof.
 */
export function genuineTarball(
  workspace: Workspace,
  artifact: PublishedArtifact,
  records: readonly KeyRecord[],
): Uint8Array {
  const { name, version } = artifact.entry;
  const built = matchingBuild(workspace, artifact.entry);
  if (built !== null) return built;
  const id = `${name}@${version}`;
  const published = matching(join(workspace.paths.tree, packagePath(name, version, 'tgz')), artifact.entry);
  const witness = npmSigner(artifact, records) ?? bundleSigner(workspace, artifact, records);
  if (published !== null && witness !== undefined) {
    workspace.onProgress({ step: 'note', detail: `${id} has no matching build, but ${witness} has signed its bytes` });
    return published;
  }
  const problem =
    published === null ? 'its published tarball is missing or changed' : 'only a revoked key has signed it';
  throw new HyperSyncError(
    codes.packageNotFound,
    `${id} cannot be re-signed: it has no matching build, and ${problem}.`,
    {
      hint:
        `Restore its build to ${workspace.paths.builds} from a backup, or recall it with: ` +
        `hyper-publish recall ${id} --level quarantine --reason TEXT. Then run this command again.`,
    },
  );
}

/** Returns the workspace's build of a version if it has the published digest, or null. */
export function matchingBuild(workspace: Workspace, entry: ArtifactEntry): Uint8Array | null {
  return matching(join(workspace.paths.builds, `${fileBase(entry.name, entry.version)}.tgz`), entry);
}

function matching(path: string, { tarball }: ArtifactEntry): Uint8Array | null {
  const bytes = readBounded(path, Number.MAX_SAFE_INTEGER);
  return bytes !== null && sha512Hex(bytes) === tarball.sha512 ? bytes : null;
}

/** Returns rules that check a version's bundle against the workspace's own key list instead of the tree's policy. */
export function workspaceRules(
  workspace: Workspace,
  records: readonly KeyRecord[],
  { name }: ArtifactEntry,
): ArtifactRules {
  return {
    policy: signerPolicy(workspace, records, [name]),
    evidence: { bundle: true, license: false, provenance: false },
    revocations: { schemaVersion: 1, kind: 'revocations', yanked: [] },
  };
}

/** Returns the ID of the unrevoked key whose npm signature covers the version's digest. */
function npmSigner({ entry, npmSignature }: PublishedArtifact, records: readonly KeyRecord[]): string | undefined {
  const text = npmSignedText(entry, entry.tarball.sha512);
  const signature = Buffer.from(npmSignature.sig, 'base64');
  const hasSigned = ({ spki }: KeyRecord): boolean =>
    verify('sha256', text, { key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' }, signature);
  return records.find((record) => record.role === 'npm' && record.state !== 'revoked' && hasSigned(record))?.id;
}

/** Returns the ID of the unrevoked key whose Sigstore bundle covers the version's digest. */
function bundleSigner(
  workspace: Workspace,
  { entry }: PublishedArtifact,
  records: readonly KeyRecord[],
): string | undefined {
  const path = join(workspace.paths.tree, packagePath(entry.name, entry.version, 'sigstore.json'));
  try {
    const bundle = readBounded(path, LIMITS.bundleBytes) ?? new Uint8Array();
    return verifyEvidence(entry, bundle, workspaceRules(workspace, records, entry)).keys[0];
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return undefined;
    throw thrown;
  }
}
