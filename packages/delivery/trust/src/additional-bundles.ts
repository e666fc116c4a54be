/** @file Verifies the bundles that a tier demands in addition to a package's main bundle. */
import { codes, HyperSyncError } from '@hypersync/base';
import {
  demandedBundles,
  type AdditionalDemand,
  type BundleKind,
  type EvidencePolicy,
  type PackageRule,
  type SignerPolicy,
} from '@hypersync/manifest';
import { openEnvelope } from './envelope.ts';

/** A tier's demand and the keys that can meet it. The caller must have authenticated both. */
export interface AdditionalRules {
  readonly demand: AdditionalDemand;
  readonly policy: EvidencePolicy;
  /** Verifies a `witnessed` bundle. The function is present only if the tier demands such a bundle. */
  readonly verifyWitnessed?: (
    bundle: Uint8Array,
    rule: PackageRule,
    signers: SignerPolicy,
  ) => Witnesses & { readonly statement: Uint8Array | null };
}

/** The third parties that vouch for a signature. Times are in ISO 8601 format. */
export interface Witnesses {
  readonly timestamps: readonly { readonly time: string; readonly authority: string }[];
  readonly logEntries: readonly {
    readonly log: string;
    readonly logId: string;
    readonly index: string;
    readonly time: string | null;
  }[];
  readonly identity: EvidencePolicy['keyless'];
}

/** What a package's additional bundles have proven. */
export interface AdditionalEvidence extends Witnesses {
  /** The algorithm of the key that signed the main bundle. */
  readonly algorithm: string;
  readonly mlDsaKey: string | null;
  /** Whether the vendor states that the key of the main bundle is in an HSM. */
  readonly hsm: boolean;
}

/** The unverified additional bundles of a package. */
export type AdditionalBundles = Readonly<Partial<Record<BundleKind, Uint8Array>>>;

/**
 * Verifies that every demanded bundle is present, has an allowed signer, and signs the main bundle's statement.
 * @throws HS-1213 for a missing or mismatched bundle, HS-1214 for a disallowed signer, or HS-1215 for a bad signature.
 */
export function verifyAdditionalBundles(
  main: {
    readonly keyId: string;
    readonly payload: Uint8Array;
    readonly rule: PackageRule;
    readonly signers: SignerPolicy;
  },
  bundles: AdditionalBundles,
  { demand, policy, verifyWitnessed }: AdditionalRules,
): AdditionalEvidence {
  const { rule, signers } = main;
  const refuse = (kind: BundleKind, problem: string) =>
    new HyperSyncError(codes.invalidSignatureBundle, `The ${kind} bundle of ${rule.package} ${problem}.`);
  const required = (kind: BundleKind): Uint8Array => {
    const bundle = bundles[kind];
    if (bundle === undefined) throw refuse(kind, 'is missing, but the tier demands it');
    return bundle;
  };
  const checkStatement = (kind: BundleKind, statement: Uint8Array | null): void => {
    if (statement === null || Buffer.compare(statement, main.payload) !== 0)
      throw refuse(kind, 'signs a different statement than the main bundle');
  };
  const hsm = policy.hsmKeys.includes(main.keyId);
  if (demand.hsm && !hsm) {
    const message = `${rule.package} is signed by the key ${main.keyId}, which the vendor does not hold in an HSM.`;
    throw new HyperSyncError(codes.signerNotAllowed, message);
  }
  const { algorithm } = signers.keys.find(({ id }) => id === main.keyId)!;
  let mlDsaKey: string | null = null;
  if (demand.mlDsa) {
    const keys = policy.mlDsaKeys;
    const allowed = { ...rule, keys: keys.map((key) => key.id) };
    const opened = openEnvelope(rule.package, required('ml-dsa'), allowed, { ...signers, keys });
    checkStatement('ml-dsa', opened.payload);
    mlDsaKey = opened.keyId;
  }
  if (!demandedBundles(demand).includes('witnessed'))
    return { algorithm, mlDsaKey, hsm, timestamps: [], logEntries: [], identity: null };
  const bundle = required('witnessed');
  if (verifyWitnessed === undefined) throw refuse('witnessed', 'cannot be verified without a Sigstore trusted root');
  const { statement, ...witnesses } = verifyWitnessed(bundle, rule, signers);
  checkStatement('witnessed', statement);
  return { algorithm, mlDsaKey, hsm, ...witnesses };
}
