/** @file Derives a tier's additional rules from `evidence.json`, the trust anchor and what the host remembers. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  demandedBundles,
  EVIDENCE_TARGET,
  SIGSTORE_ROOT_TARGET,
  tierName,
  type AdditionalDemand,
  type EvidencePolicy,
  type TierId,
} from '@hypersync/manifest';
import type { AdditionalRules } from '../additional-bundles.ts';
import type { TrustAnchor } from '../anchor.ts';
import type { MetadataStore } from '../metadata-store.ts';
import { parseSigstoreRoot } from '../sigstore/trusted-root.ts';
import { readAcceptedEvidence, writeAcceptedEvidence } from './accepted-evidence.ts';
import { fingerprintOf, openSignedPolicy, untrustedEvidence } from './signed-policy.ts';
import { witnessedVerifier } from './witnessed.ts';

/** The top-level targets of a verified catalog. */
export interface TopTargets {
  has(name: string): boolean;
  load(name: string, maxBytes: number): Promise<Uint8Array>;
}

/**
 * What to do if a tier no longer has a demand that this host has seen. `allow` goes on but keeps the demand on record,
 * and `accept` also forgets it.
 */
export type WeakerEvidence = 'refuse' | 'allow' | 'accept';

const NO_DEMAND: AdditionalDemand = { mlDsa: false, timestamp: false, log: false, keyless: false, hsm: false };

const DEMAND_NAMES: Readonly<Record<string, string>> = {
  mlDsa: 'an ML-DSA signature',
  timestamp: 'a timestamp',
  log: 'a transparency-log entry',
  keyless: 'a keyless signature',
  hsm: 'a signing key in an HSM',
} satisfies Record<keyof AdditionalDemand, string>;

/** Verifies the policy of a refreshed catalog, refuses a rollback or a weaker demand, and records what it accepts. */
export async function refreshedRules(
  { anchor, targets, store }: { anchor: TrustAnchor; targets: TopTargets; store: MetadataStore },
  tier: TierId,
  weaker: WeakerEvidence,
): Promise<AdditionalRules | undefined> {
  const accepted = await readAcceptedEvidence(store);
  const required = [...compiledKey(anchor), ...accepted.anchorKeys.slice(-1)];
  if (!targets.has(EVIDENCE_TARGET)) {
    if (required.length === 0) return undefined;
    throw untrustedEvidence('is not in the catalog, although the vendor is known to publish it');
  }
  const { policy, chain } = openSignedPolicy(await targets.load(EVIDENCE_TARGET, LIMITS.manifestBytes));
  if (!required.every((key) => chain.includes(key))) throw unanchored();
  if (policy.version < accepted.version)
    throw untrustedEvidence(`is version ${policy.version}, but this host has accepted version ${accepted.version}`);
  const rules = await rulesOf(policy, tier, targets);
  const demands = Object.entries(rules.demand).flatMap(([name, isDemanded]) => (isDemanded ? [name] : []));
  const dropped = (accepted.demands[tier] ?? []).filter((name) => !demands.includes(name));
  if (dropped.length > 0 && weaker === 'refuse') {
    const names = dropped.map((name) => DEMAND_NAMES[name] ?? name).join(', ');
    throw new HyperSyncError(codes.weakerEvidence, `${tierName(tier)} no longer demands ${names}.`, {
      details: { tier, dropped },
    });
  }
  const signer = chain.slice(-1);
  await writeAcceptedEvidence(store, {
    anchorKeys: [...accepted.anchorKeys.filter((key) => !signer.includes(key)), ...signer],
    version: policy.version,
    demands: { ...accepted.demands, [tier]: weaker === 'accept' ? demands : [...demands, ...dropped] },
  });
  return rules;
}

/**
 * Verifies the policy that a generation stores. It may predate this program's anchor key, so a key that the host
 * accepted earlier is trusted too.
 */
export async function storedRules(
  from: { anchor: TrustAnchor; targets: TopTargets; store: Pick<MetadataStore, 'read'> | undefined },
  tier: TierId,
): Promise<AdditionalRules> {
  const { anchor, targets, store } = from;
  const { policy, chain } = openSignedPolicy(await targets.load(EVIDENCE_TARGET, LIMITS.manifestBytes));
  const trusted = [...compiledKey(anchor), ...(await readAcceptedEvidence(store)).anchorKeys];
  if (trusted.length > 0 && !trusted.some((key) => chain.includes(key))) throw unanchored();
  return rulesOf(policy, tier, targets);
}

async function rulesOf(policy: EvidencePolicy, tier: TierId, targets: TopTargets): Promise<AdditionalRules> {
  const demand = policy.tiers[tier] ?? NO_DEMAND;
  if (!demandedBundles(demand).includes('witnessed')) return { demand, policy };
  const root = parseSigstoreRoot(await targets.load(SIGSTORE_ROOT_TARGET, LIMITS.trustedRootBytes));
  return { demand, policy, verifyWitnessed: witnessedVerifier(root, demand, policy) };
}

function compiledKey({ mlDsaKey }: TrustAnchor): readonly string[] {
  return mlDsaKey === undefined ? [] : [fingerprintOf(mlDsaKey)];
}

function unanchored(): HyperSyncError {
  return untrustedEvidence('does not descend from the ML-DSA anchor key that this host trusts');
}
