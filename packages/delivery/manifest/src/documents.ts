import type { EvidencePolicy } from './evidence/policy.ts';
import type { SignedEvidence } from './evidence/signed.ts';
import type { MeasuredCost, MechanismCapabilities, TierSource, Rules, CatalogEntry } from './catalog/catalog-types.ts';
import type { LockFile } from './lock-file.ts';
import type { NodeConfigurationFile, Config } from '@hypersync/settings';
import type { RevocationList } from './revocations.ts';
import type { SignerPolicy } from './signer-policy.ts';
import type { MechanismFacts, ResourceProfile, TierManifest } from './tier-manifest.ts';
import type { ReleaseIndex, ReleasePage } from './releases/release-index.ts';
import type { SuccessorIndex, SuccessorShard } from './successor-files.ts';
import type { TierId } from './tier.ts';

interface Head<K extends string> {
  readonly schemaVersion: 1;
  readonly kind: K;
}

/** The target that lists all revoked licenses. It exists only if they do not all fit into `license-keys.json`. */
export const FULL_LICENSE_KEYS_TARGET = 'license-keys-full.json';

/** The contents of `license-keys.json`, which `@hypersync/entitlement` reads. */
interface LicenseKeys extends Head<'license-keys'> {
  readonly vendor: string;
  readonly keys: readonly { readonly kid: string; readonly kty: 'OKP'; readonly crv: 'Ed25519'; readonly x: string }[];
  readonly revokedSerials: readonly string[];
}

/** The documents in an installation. The installer and host read no others. */
export interface InstallationDocuments {
  readonly 'release-index': ReleaseIndex;
  readonly 'release-page': ReleasePage;
  readonly 'successor-index': SuccessorIndex;
  readonly 'successor-shard': SuccessorShard;
  readonly 'tier-manifest': TierManifest;
  readonly 'evidence-policy': EvidencePolicy;
  readonly 'signed-evidence': SignedEvidence;
  readonly 'signer-policy': SignerPolicy;
  readonly revocations: RevocationList;
  readonly lock: LockFile;
}

/** The node configuration file, with schema defaults applied. */
export interface NodeDocuments {
  readonly 'node-configuration': NodeConfigurationFile;
}

/** The type of each document after validation, keyed by schema name. */
export interface Documents extends InstallationDocuments, NodeDocuments {
  readonly 'license-keys': LicenseKeys;
  readonly 'tier-mapping': Head<'tier-mapping'> & {
    readonly tiers: readonly { readonly id: TierId; readonly name: string; readonly maxNodes: number }[];
    readonly mechanisms: readonly (MechanismFacts & { readonly number: number })[];
  };
  readonly 'vendor-tier-mapping': Head<'tier-mapping'> & {
    readonly tiers: Documents['tier-mapping']['tiers'];
    readonly features?: Readonly<Record<string, string>>;
    readonly mechanisms: readonly (Partial<Omit<MechanismFacts, 'id' | 'firstTier'>> & {
      readonly id: string;
      readonly firstTier: TierId | null;
    })[];
  };
  readonly 'tier-source': Head<'tier-source'> & Omit<TierSource, 'title' | 'maxNodes' | 'mechanisms'>;
  readonly 'resource-profile': Head<'resource-profile'> & ResourceProfile & { readonly mechanism: string };
  readonly 'capability-matrix': Head<'capability-matrix'> & {
    readonly mechanisms: Readonly<Record<string, MechanismCapabilities>>;
  };
  readonly 'measured-costs': Head<'measured-costs'> & {
    readonly mechanisms: Readonly<Record<string, readonly MeasuredCost[]>>;
  };
  readonly 'mechanism-defaults': Head<'mechanism-defaults'> & { readonly mechanism: string; readonly config: Config };
  readonly 'tier-overrides': Head<'tier-overrides'> & {
    readonly tiers: Readonly<Record<string, Readonly<Record<string, Config>>>>;
  };
  readonly 'validation-rules': Head<'validation-rules'> & Rules;
  readonly 'host-report': Head<'host-report'>;
  readonly 'multisig-certificate': Head<'multisig-certificate'>;
  readonly 'catalog-entry': CatalogEntry;
  readonly 'registry-info': RegistryInfo;
  readonly 'access-table': AccessTable;
  readonly 'tier-view': TierView;
  readonly 'version-access': VersionAccess;
}

/** Names of the schemas in `schemas/`, without `.schema.json`. */
export type SchemaId = keyof Documents;

/** The contents of `registry.json`, the first file that a registry server reads. */
export interface RegistryInfo {
  readonly schemaVersion: 1;
  readonly kind: 'registry';
  readonly vendor: string;
  /** The public URL, without a trailing slash. Every packument's `dist.tarball` starts with it. */
  readonly origin: string;
  /**
   * Increases with every publication, starting from 0. It is written last, so a reader that sees it sees the whole
   * release.
   */
  readonly release: number;
}

/**
 * The contents of `access.json`: the lowest tier that includes each npm package. The server cannot start without it.
 */
export interface AccessTable {
  readonly schemaVersion: 1;
  readonly kind: 'access';
  readonly packages: Readonly<Record<string, TierId>>;
}

/**
 * The contents of `version-access.json`: the lowest tier of each version that is not in the tier that `access.json`
 * gives for its package.
 */
export interface VersionAccess {
  readonly schemaVersion: 1;
  readonly kind: 'version-access';
  readonly packages: Readonly<Record<string, Readonly<Record<string, TierId>>>>;
}

/** The contents of `views/<slug>.json`: the versions of each npm package that have been promoted to the tier. */
export interface TierView {
  readonly schemaVersion: 1;
  readonly kind: 'tier-view';
  readonly tier: TierId;
  readonly packages: Readonly<Record<string, readonly string[]>>;
}
