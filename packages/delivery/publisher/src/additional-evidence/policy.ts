/** @file Derives what each tier demands from the workspace's keys and Sigstore settings. */
import { tierCovers, TIERS, type AdditionalDemand, type EvidencePolicy, type TierId } from '@hypersync/manifest';
import { isInToken, type KeyRecord } from '../keyring.ts';
import type { SigstoreSettings } from '../sigstore/settings.ts';

/** The lowest tier that demands each kind of evidence. */
const FIRST_TIER = { witnesses: 'advanced', mlDsa: 'qm-venture', hsm: 'qm-imperium' } as const;

/** An evidence policy before it gets its version number. */
export type PolicyContent = Omit<EvidencePolicy, 'version'>;

/** Builds the evidence policy. Apart from ML-DSA, it demands only what is configured. */
export function evidencePolicy(records: readonly KeyRecord[], sigstore: SigstoreSettings | null): PolicyContent {
  const keyless = sigstore?.keyless ?? null;
  const demandOf = (tier: TierId): AdditionalDemand => {
    const witnessed = sigstore !== null && tierCovers(tier, FIRST_TIER.witnesses);
    return {
      mlDsa: tierCovers(tier, FIRST_TIER.mlDsa),
      timestamp: witnessed && sigstore.timestampUrl !== null,
      log: witnessed && sigstore.rekorUrl !== null,
      keyless: witnessed && keyless !== null,
      hsm: tierCovers(tier, FIRST_TIER.hsm) && signsInHsm(records),
    };
  };
  return {
    schemaVersion: 1,
    kind: 'evidence-policy',
    tiers: Object.fromEntries(
      TIERS.filter((tier) => Object.values(demandOf(tier)).includes(true)).map((tier) => [tier, demandOf(tier)]),
    ),
    mlDsaKeys: records
      .filter(({ role }) => role === 'plugins-ml-dsa')
      .map(({ id, spki, state }) => ({ id, algorithm: 'ml-dsa-87', spki, revoked: state === 'revoked' })),
    keyless: keyless === null ? null : { issuer: keyless.issuer, identity: keyless.identity },
    hsmKeys: records
      .filter((key) => key.role === 'plugins' && key.state !== 'revoked' && isInToken(key))
      .map(({ id }) => id),
  };
}

/** Checks whether the key that signs new packages is in a PKCS#11 token. */
export function signsInHsm(records: readonly KeyRecord[]): boolean {
  const key = records.findLast(({ role, state }) => role === 'plugins' && state === 'active');
  return key !== undefined && isInToken(key);
}

/** Describes the evidence that the given tiers would demand if it were configured, with one sentence per remedy. */
export function unconfiguredEvidence(policy: PolicyContent, tiers: readonly TierId[]): readonly string[] {
  const notes: string[] = [];
  const witnessed = tiers.filter((tier) => tierCovers(tier, FIRST_TIER.witnesses));
  const lacking = [
    ...(witnessed.some((tier) => policy.tiers[tier]?.timestamp !== true) ? ['a timestamp'] : []),
    ...(witnessed.some((tier) => policy.tiers[tier]?.log !== true) ? ['a transparency-log entry'] : []),
  ];
  if (lacking.length > 0)
    notes.push(
      `${witnessed.join(', ')}: packages are published without ${lacking.join(' or ')}; ` +
        'to configure the services, see hyper-publish sigstore --help',
    );
  if (tiers.includes(FIRST_TIER.hsm) && policy.tiers[FIRST_TIER.hsm]?.hsm !== true)
    notes.push(
      `${FIRST_TIER.hsm}: the package key is not in an HSM; ` +
        'to move it, run hyper-publish keys rotate --role plugins --token URI',
    );
  return notes;
}
