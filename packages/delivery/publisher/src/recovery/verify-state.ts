/** @file Checks the unsigned state of a surviving tree against the tree's signed metadata. */
import { join } from 'node:path';
import { isHyperSyncError, LIMITS } from '@hypersync/base';
import { EVIDENCE_TARGET, FULL_LICENSE_KEYS_TARGET } from '@hypersync/manifest';
import { verifyEvidence } from '@hypersync/trust';
import { withRecallsAsListed } from '../ceremony/derive.ts';
import { readBounded } from '../durable-files.ts';
import type { KeyRecord, Keyring } from '../keyring.ts';
import { workspaceRules } from '../publication/genuine-tarball.ts';
import { signMetadata } from '../publication/release.ts';
import { readListed } from '../releases/draft.ts';
import type { Signer } from '../signer.ts';
import { artifactsIn, isQuarantined, readState, type CatalogState } from '../tree/catalog-state.ts';
import { findForgedPage, packagePath } from '../tree/npm-metadata.ts';
import { indexDigestsIn, readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { recoveryRefused, type SeenMetadata } from './seen-metadata.ts';

const DERIVED_TARGETS = [
  'license-keys.json',
  FULL_LICENSE_KEYS_TARGET,
  'policy.json',
  'revocations.json',
  'trusted_root.json',
];

/**
 * Checks that the state leads to exactly the signed targets, manifests and release indexes, and that a package key has
 * signed each of its versions. Otherwise, whoever could write to the tree would decide what the vendor signs next.
 * @param copy A workspace whose tree is a copy of the surviving one. Its metadata has been verified.
 * @throws HS-1746 if it does not.
 */
export async function verifyState(
  copy: Workspace,
  records: readonly KeyRecord[],
  seen: SeenMetadata,
  name: string,
): Promise<void> {
  try {
    const state = withRecallsAsListed(readState(copy.paths.tree, copy.vendor), seen.catalog.revocations.yanked);
    const problem = await findDifference(copy, state, records);
    if (problem !== undefined) throw recoveryRefused(`it does not match the signed ${problem}.`);
    const page = findForgedPage(state, copy, ({ entry }) =>
      readListed({ ...copy.paths, artifacts: [] }, packagePath(entry.name, entry.version, 'tgz'), entry.tarball.sha512),
    );
    if (page !== undefined) throw recoveryRefused(`it does not match ${page}.`);
    for (const { entry } of artifactsIn(state)) {
      if (isQuarantined(state, entry.name, entry.version)) continue;
      const path = join(copy.paths.tree, packagePath(entry.name, entry.version, 'sigstore.json'));
      verifyEvidence(
        entry,
        readBounded(path, LIMITS.bundleBytes) ?? new Uint8Array(),
        workspaceRules(copy, records, entry),
      );
    }
  } catch (cause) {
    // The state is not validated when it is read, so a damaged one can also end in a TypeError.
    const reason = isHyperSyncError(cause) ? cause.message : 'it is damaged.';
    const hint = 'Use another copy of the tree, or run hyper-publish recover --lost --seen with this one.';
    throw recoveryRefused(`The publisher’s state in ${name} cannot be used: ${reason}`, hint, cause);
  }
}

/** Derives the metadata from the state without signing it, and returns the name of a file that would change. */
async function findDifference(
  copy: Workspace,
  state: CatalogState,
  records: readonly KeyRecord[],
): Promise<string | undefined> {
  const heads = readHeads(copy.paths.tree);
  const known = [...DERIVED_TARGETS, ...Object.keys(state.targets ?? {}), ...(state.evidence ? [EVIDENCE_TARGET] : [])];
  const omitted = Object.keys(heads.targets?.targets ?? {}).find((target) => !known.includes(target));
  if (omitted !== undefined) return omitted;
  const noSigner = (): Signer => {
    throw new TypeError('nothing is signed here');
  };
  const keyring: Keyring = { records, signer: noSigner, signersOf: () => [], missingOf: () => [] };
  const workspace = { ...copy, onProgress: () => {} };
  const request = { workspace, keyring, heads, state, artifacts: [], resign: new Map(), isMetadataRenewal: false };
  // With the clock at 1970, no metadata is due for renewal, so only a real difference produces a file.
  const files = await signMetadata({ ...request, now: 0 });
  const hasIndexes = state.releases !== undefined || Object.keys(indexDigestsIn(heads.snapshot)).length > 0;
  const changed = files.map(({ path }) => /\.((?:targets|tier-[a-z-]+|releases)\.json)$/.exec(path)?.[1]);
  return changed.find((file) => file !== undefined && (hasIndexes || file !== 'releases.json'));
}
