/** @file Brings `evidence.json` and the additional bundles in line with a change to the catalog. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8 } from '@hypersync/base';
import { BUNDLE_KINDS, bundleExtension } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { requireRelease, releasesOf } from '../releases/history.ts';
import { artifactsIn, recentVersions, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { deferredSummary } from '../tree/deferred-version.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import { deferralOf } from '../ceremony/deferral.ts';
import { isJobCheckout } from '../clone/git.ts';
import { ML_DSA_ROLES, openKeyring, type KeyRole, type Keyring } from '../keyring.ts';
import { addMlDsaKeys } from '../keys/ml-dsa.ts';
import type { Signer } from '../signer.ts';
import { readSigstore } from '../sigstore/settings.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { evidencePolicy } from './policy.ts';
import { signAdditionalBundles } from './sign-bundles.ts';
import { policyIn, signPolicy } from './sign-policy.ts';

/** The parts of a change that its evidence depends on and adds to. */
interface Change {
  readonly state: CatalogState;
  readonly artifacts: readonly TreeFile[];
  readonly keyring?: Keyring;
  readonly resign?: ReadonlyMap<KeyRole, readonly Signer[]>;
  readonly isMetadataRenewal?: boolean;
  readonly isRoutine?: boolean;
  readonly signed?: readonly TreeFile[];
}

interface Context {
  /** The keys before the change. */
  readonly keyring: Keyring;
  readonly now: number;
  readonly dryRun: boolean;
}

/**
 * Adds the evidence that a change needs. A metadata renewal keeps the published evidence, so it needs no further key.
 */
export async function withEvidence<T extends Change>(
  workspace: Workspace,
  passphrase: Secret | null,
  change: T,
  context: Context,
): Promise<T> {
  const { state, artifacts } = change;
  if (context.dryRun || change.isMetadataRenewal === true || Object.keys(state.packages).length === 0) return change;
  const current = change.keyring ?? context.keyring;
  const keyring = withMlDsaKeys(workspace, passphrase, current, context.now);
  if (keyring === null) {
    const detail =
      'there are no ML-DSA keys yet: mount the targets keys and publish with the passphrase, outside CI, to add them';
    workspace.onProgress({ step: 'note', detail });
    return change;
  }
  const sigstore = readSigstore(workspace.directory);
  const content = evidencePolicy(keyring.records, sigstore?.settings ?? null);
  const signed = await signPolicy(content, state.evidence?.signed, keyring);
  const isFirstMlDsaKey = !context.keyring.records.some(({ role }) => role === 'plugins-ml-dsa');
  const signing = { workspace, keyring, policy: policyIn(signed), sigstore, isFirstMlDsaKey };
  const evidence = { signed, trustedRoot: sigstore === null ? null : fromUtf8(sigstore.trustedRoot) };
  const isSettled = change.isRoutine === true && isDeepStrictEqual(evidence, state.evidence);
  const versions = isSettled ? versionsToCheck(workspace, state, sigstore !== null) : artifactsIn(state);
  const bundles = await signAdditionalBundles(state, versions, artifacts, signing);
  // Mirrors keep a version of the metadata package forever, and only a new timestamp gives it a new version.
  const isResigned = bundles.length > 0 && artifacts.length === 0;
  return {
    ...change,
    ...(isResigned ? { resign: new Map([['timestamp', []], ...(change.resign ?? [])]) } : {}),
    ...(keyring === current ? {} : { keyring }),
    state: { ...state, evidence },
    artifacts: [...artifacts, ...bundles],
  };
}

/**
 * Selects the versions that a channel offers, and the new or recent ones that lack a bundle. Verifying every published
 * version would make each publication slower than the previous one.
 */
function versionsToCheck(
  { paths }: Workspace,
  state: CatalogState,
  isWitnessed: boolean,
): readonly PublishedArtifact[] {
  const offered = Object.values(state.channels ?? {})
    .flatMap(releasesOf)
    .map((number) => requireRelease(state, number));
  const kinds = BUNDLE_KINDS.filter((kind) => kind !== 'witnessed' || isWitnessed);
  return Object.entries(state.packages).flatMap(([name, versions]) => {
    const lacksBundle = ({ entry }: PublishedArtifact): boolean =>
      kinds.some((kind) => !existsSync(join(paths.tree, packagePath(name, entry.version, bundleExtension(kind)))));
    const fresh = Object.values(versions).filter((artifact) => deferredSummary(artifact) === undefined);
    const lacking = [...recentVersions(state, name), ...fresh].filter(lacksBundle);
    return [...new Set([...offered.flatMap(({ packages }) => versions[packages[name]?.[0] ?? ''] ?? []), ...lacking])];
  });
}

/**
 * Creates the ML-DSA keys that a workspace of release 0.1.0 lacks. Returns null if that must wait, so that offline
 * targets keys do not block an ordinary release.
 */
function withMlDsaKeys(workspace: Workspace, passphrase: Secret | null, keyring: Keyring, now: number): Keyring | null {
  const present = ML_DSA_ROLES.filter((role) => keyring.records.some((key) => key.role === role));
  if (present.length === ML_DSA_ROLES.length) return keyring;
  // The root-ml-dsa key cannot be replaced, so it must not vanish with a job.
  if (present.length === 0 && isJobCheckout(workspace)) return null;
  const canSignTargets = keyring.missingOf('targets').length === 0 || deferralOf(workspace) !== undefined;
  if (passphrase === null || (present.length === 0 && !canSignTargets)) return null;
  return openKeyring(workspace, passphrase, addMlDsaKeys(workspace, keyring.records, { passphrase, now }));
}
