import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import {
  yankOf,
  type ArtifactEntry,
  type EvidenceDemand,
  type LockedArtifact,
  type PackageRule,
  type RevocationList,
  type SignerPolicy,
} from '@hypersync/manifest';
import {
  verifyAdditionalBundles,
  type AdditionalBundles,
  type AdditionalEvidence,
  type AdditionalRules,
} from './additional-bundles.ts';
import { openEnvelope } from './envelope.ts';
import { checkStatement } from './statement.ts';

declare const verifiedArtifact: unique symbol;

/** The unverified tarball and signature bundle for one entry of a verified manifest. */
export interface ArtifactClaim {
  readonly entry: ArtifactEntry;
  readonly tarball: Uint8Array;
  readonly bundle: Uint8Array;
  readonly additionalBundles?: AdditionalBundles;
}

/** The evidence that verified an artifact. It is recorded in the lock file and printed by `hyper-install verify`. */
export type AdmittedEvidence = LockedArtifact['evidence'];

/**
 * An artifact whose digest matches the signed manifest and whose signature satisfies the signer policy. Only this
 * package can construct one.
 */
export interface VerifiedArtifact {
  readonly [verifiedArtifact]: true;
  readonly entry: ArtifactEntry;
  readonly tarball: Uint8Array;
  readonly bundle: Uint8Array;
  readonly evidence: AdmittedEvidence;
  /** Present if the rules had an additional demand. It is not part of `evidence`, whose format the lock file fixes. */
  readonly additionalEvidence?: AdditionalEvidence;
}

/** The rules to verify an artifact against: allowed signers, required evidence and yanked versions. */
export interface ArtifactRules {
  readonly policy: SignerPolicy;
  readonly evidence: EvidenceDemand;
  readonly revocations: RevocationList;
  readonly additional?: AdditionalRules | undefined;
}

/**
 * Verifies an artifact's size and digest, then its evidence as {@link verifyEvidence} does.
 * @throws HS-12xx for any failure, including HS-1212 for a quarantined version.
 */
export function verifyArtifact(claim: ArtifactClaim, rules: ArtifactRules): VerifiedArtifact {
  const { entry, tarball, bundle } = claim;
  checkBytes(entry, 'tarball', tarball, entry.tarball, LIMITS.tarballBytes);
  const proven = verifyBundles(entry, bundle, rules, claim.additionalBundles ?? {});
  return Object.freeze({ entry, tarball, bundle, ...proven }) as VerifiedArtifact;
}

/**
 * Verifies an artifact's evidence without its tarball: the version is not quarantined, and the bundle is the listed
 * one, is signed by an allowed key, and attests to the listed tarball digest and any required provenance. The host does
 * this on every load, and checks the unpacked files against `entry.files` separately.
 */
export function verifyEvidence(
  entry: ArtifactEntry,
  bundle: Uint8Array,
  rules: ArtifactRules,
  additionalBundles: AdditionalBundles = {},
): AdmittedEvidence {
  return verifyBundles(entry, bundle, rules, additionalBundles).evidence;
}

/** Like {@link verifyEvidence}, but also returns what the additional bundles have proven. */
export function verifyBundles(
  entry: ArtifactEntry,
  bundle: Uint8Array,
  rules: ArtifactRules,
  additionalBundles: AdditionalBundles,
): Pick<VerifiedArtifact, 'evidence' | 'additionalEvidence'> {
  checkQuarantine(entry, rules.revocations);
  checkBytes(entry, 'bundle', bundle, entry.bundle, LIMITS.bundleBytes);
  const rule = ruleFor(entry, rules.policy);
  const { keyId, payload } = openEnvelope(entry.name, bundle, rule, rules.policy);
  const provenance = checkStatement(entry, payload, rules.evidence.provenance ? rule : null);
  const evidence = { keys: [keyId], mode: rule.mode, provenance };
  if (rules.additional === undefined) return { evidence };
  const main = { keyId, payload, rule, signers: rules.policy };
  return { evidence, additionalEvidence: verifyAdditionalBundles(main, additionalBundles, rules.additional) };
}

function checkBytes(
  entry: ArtifactEntry,
  kind: 'tarball' | 'bundle',
  bytes: Uint8Array,
  listed: { readonly size: number; readonly sha512: string },
  limit: number,
): void {
  const what = `The ${kind} of ${entry.name}@${entry.version}`;
  if (bytes.length > limit)
    throw new HyperSyncError(codes.artifactDigestMismatch, `${what} has ${bytes.length} bytes, more than ${limit}.`);
  if (bytes.length !== listed.size) {
    throw new HyperSyncError(
      codes.artifactDigestMismatch,
      `${what} has ${bytes.length} bytes; the signed manifest lists ${listed.size}.`,
    );
  }
  const digest = sha512Hex(bytes);
  if (digest === listed.sha512) return;
  throw new HyperSyncError(
    codes.artifactDigestMismatch,
    `${what} has SHA-512 ${digest.slice(0, 16)}…; the signed manifest lists ${listed.sha512.slice(0, 16)}….`,
    {
      details: { package: entry.name, version: entry.version, kind, expected: listed.sha512, actual: digest },
    },
  );
}

/** Throws HS-1212 if the vendor has quarantined this version. */
export function checkQuarantine(entry: ArtifactEntry, revocations: RevocationList): void {
  const yank = yankOf(revocations, entry.name, entry.version);
  if (yank?.level !== 'quarantine') return;
  const instead = yank.replacement === null ? '' : ` Use ${yank.replacement} instead.`;
  throw new HyperSyncError(
    codes.versionQuarantined,
    `${entry.name}@${entry.version} is quarantined: ${yank.reason}${instead}`,
    {
      details: { package: entry.name, version: entry.version, reason: yank.reason, replacement: yank.replacement },
    },
  );
}

function ruleFor(entry: ArtifactEntry, policy: SignerPolicy): PackageRule {
  const rules = policy.rules.filter((rule) => rule.package === entry.name);
  const [rule] = rules;
  if (rule === undefined || rules.length !== 1) {
    throw new HyperSyncError(
      codes.signerNotAllowed,
      `The signer policy has ${rules.length} rules for ${entry.name}; exactly one is needed.`,
    );
  }
  return rule;
}
