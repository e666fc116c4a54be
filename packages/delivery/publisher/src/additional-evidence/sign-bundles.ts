/** @file Signs the additional bundles that are missing or no longer valid. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { bytesEqual, isHyperSyncError, sha512Hex } from '@hypersync/base';
import {
  bundleExtension,
  type ArtifactEntry,
  type BundleKind,
  type EvidencePolicy,
  type SignerPolicy,
} from '@hypersync/manifest';
import { verifyEvidence, verifySigstoreBundle, type ArtifactRules, type ExpectedSigner } from '@hypersync/trust';
import { isQuarantined, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { signStatement, statementIn } from '../evidence.ts';
import { matchingBuild, workspaceRules } from '../publication/genuine-tarball.ts';
import { newestSigner, type Keyring } from '../keyring.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { SigstoreConfiguration } from '../sigstore/settings.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { bundlesIn, type BundleReader } from './bundle-files.ts';

/** The keys, policy and Sigstore services with which additional bundles are signed. */
export interface BundleSigning {
  readonly workspace: Workspace;
  readonly keyring: Keyring;
  readonly policy: EvidencePolicy;
  readonly sigstore: SigstoreConfiguration | null;
  /** Whether the vendor had no ML-DSA key before this change, so that no version can have such a signature yet. */
  readonly isFirstMlDsaKey: boolean;
}

/**
 * Signs the missing additional bundles of the versions that are not quarantined. An existing bundle is kept only if it
 * still verifies, so one pass covers new versions, replaced statements, revoked keys and changed Sigstore settings. A
 * version that cannot be shown to be the vendor's is skipped with a note. The self-check then fails if a tier needs
 * that version.
 * @param pending The files that the change has produced so far.
 * @throws HS-1761 if a Sigstore service fails.
 */
export async function signAdditionalBundles(
  state: CatalogState,
  versions: readonly PublishedArtifact[],
  pending: readonly TreeFile[],
  signing: BundleSigning,
): Promise<readonly TreeFile[]> {
  const read = bundlesIn(signing.workspace.paths.tree, pending);
  const files: TreeFile[] = [];
  for (const { entry } of versions) {
    if (isQuarantined(state, entry.name, entry.version)) continue;
    for await (const [kind, bytes] of newBundles(entry, read, signing))
      files.push({ path: packagePath(entry.name, entry.version, bundleExtension(kind)), bytes });
  }
  return files;
}

async function* newBundles(
  entry: ArtifactEntry,
  read: BundleReader,
  signing: BundleSigning,
): AsyncGenerator<readonly [BundleKind, Uint8Array]> {
  const { workspace, keyring, policy, sigstore } = signing;
  const id = `${entry.name}@${entry.version}`;
  const skip = (reason: string): void =>
    workspace.onProgress({ step: 'note', detail: `${id} gets no additional bundles: ${reason}` });
  const rules = workspaceRules(workspace, keyring.records, entry);
  const main = read(entry) ?? new Uint8Array();
  if (nullIfRejected(() => verifyEvidence(entry, main, rules)) === null)
    return skip('its signature bundle is missing or invalid; restore it from a backup');
  const statement = statementIn(main);
  const present = read(entry, 'ml-dsa');
  const signed = present === null ? null : mlDsaSignature(entry, present, rules, policy);
  // Write access to the tree and a stolen package key must not be enough to obtain an ML-DSA signature.
  if (signed === null && !signing.isFirstMlDsaKey && matchingBuild(workspace, entry) === null)
    return skip(`no ML-DSA key has signed it; restore its build to ${workspace.paths.builds} from a backup`);
  if (signed === null || signed.revoked || !bytesEqual(signed.statement, statement))
    yield ['ml-dsa', await signStatement(statement, newestSigner(keyring, 'plugins-ml-dsa'))];
  if (sigstore === null || isWitnessed(read(entry, 'witnessed'), statement, sigstore, rules.policy)) return;
  workspace.onProgress({ step: 'sign', detail: `${id} with the Sigstore services` });
  const { signWitnessed } = await import('../sigstore/sign-witnessed.ts');
  yield ['witnessed', await signWitnessed(statement, sigstore, () => newestSigner(keyring, 'plugins'))];
}

/** Verifies that one of the vendor's ML-DSA keys, even a revoked one, has signed a statement about this tarball. */
function mlDsaSignature(
  entry: ArtifactEntry,
  bundle: Uint8Array,
  rules: ArtifactRules,
  { mlDsaKeys }: EvidencePolicy,
): { statement: Uint8Array; revoked: boolean } | null {
  const policy = {
    ...rules.policy,
    keys: mlDsaKeys.map((key) => ({ ...key, revoked: false })),
    rules: rules.policy.rules.map((rule) => ({ ...rule, keys: mlDsaKeys.map(({ id }) => id) })),
  };
  const listed = { ...entry, bundle: { size: bundle.length, sha512: sha512Hex(bundle) } };
  const evidence = nullIfRejected(() => verifyEvidence(listed, bundle, { ...rules, policy }));
  if (evidence === null) return null;
  const revoked = mlDsaKeys.some((key) => key.revoked && evidence.keys.includes(key.id));
  return { statement: statementIn(bundle), revoked };
}

/** Checks whether a bundle signs the statement and meets the current Sigstore settings. */
function isWitnessed(
  bundle: Uint8Array | null,
  statement: Uint8Array,
  { settings, root }: SigstoreConfiguration,
  { keys }: SignerPolicy,
): boolean {
  if (bundle === null) return false;
  const signers: readonly ExpectedSigner[] =
    settings.keyless === null
      ? keys.filter(({ revoked }) => !revoked).map(({ spki }) => ({ mode: 'public-key', key: publicKeyOf(spki) }))
      : [{ mode: 'keyless', ...settings.keyless }];
  const demand = { timestamp: settings.timestampUrl !== null, log: settings.rekorUrl !== null };
  return signers.some((signer) => {
    const signed = nullIfRejected(
      () => verifySigstoreBundle({ bundle, root, policy: { signer, ...demand } }).statement,
    );
    return signed !== null && bytesEqual(signed, statement);
  });
}

function publicKeyOf(spki: string): KeyObject {
  return createPublicKey({ key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' });
}

function nullIfRejected<T>(verify: () => T): T | null {
  try {
    return verify();
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
