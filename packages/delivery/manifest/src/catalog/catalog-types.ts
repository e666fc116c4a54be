/** @file The types of the catalog and of the files that it is loaded from. */
import type { SizeLimits } from '@hypersync/interface';
import type { TierId } from '../tier.ts';
import type { ConfigurationRule } from '@hypersync/settings';
import type { Config } from '@hypersync/settings';
import type { EvidenceDemand, MechanismFacts, ResourceProfile } from '../tier-manifest.ts';

/** A consistency rule across manifest files. The fields that it uses depend on `check`. */
export interface CatalogRule {
  readonly check: 'tier-has' | 'tiers-grow' | 'profile-order' | 'profile-range' | 'byzantine-nodes';
  readonly tier?: TierId;
  readonly mechanisms?: number;
  readonly maxNodes?: number;
  readonly minNodes?: number;
  readonly field?: 'maxNodes' | 'evidence' | 'cpuCores' | 'memoryBytes';
  readonly why?: string;
}

/** The rules in `validation-rules.yaml`. */
export interface Rules {
  readonly catalog: readonly CatalogRule[];
  readonly configuration: readonly ConfigurationRule[];
  readonly timeouts?: readonly TimeoutRule[];
}

/** The settings of a mechanism that must grow with the round-trip time, and the longest time that they allow. */
export interface TimeoutRule {
  readonly mechanism: string;
  readonly upToMs: number;
  readonly keys: readonly string[];
}

/** A tier as defined in `manifests/`. */
export interface TierSource {
  readonly id: TierId;
  readonly title: string;
  readonly audience: string;
  /** 0 means unlimited. */
  readonly maxNodes: number;
  readonly support: string;
  readonly evidence: EvidenceDemand;
  /** IDs of the tier's mechanisms, including those of lower tiers, in catalog order. */
  readonly mechanisms: readonly string[];
}

/** A mechanism's capabilities, for choosing one without loading it. The plugin's descriptor is authoritative. */
export interface MechanismCapabilities {
  readonly faults: 'crash' | 'byzantine';
  /** The largest share of faulty voting weight at which the mechanism stays safe and live. */
  readonly tolerates: 'any' | 'under-half' | 'under-third' | 'none';
  readonly timing: 'asynchronous' | 'partially-synchronous' | 'synchronous-slots';
  readonly finality: 'immediate' | 'economic' | 'stable-cut' | 'epsilon' | 'none';
  readonly leader: boolean;
  readonly linearizable: boolean;
  readonly weights: boolean;
}

/** The measured number of messages, summed over all nodes, for one decision at one cluster size. */
export interface MeasuredCost {
  readonly nodes: number;
  readonly messages: number;
}

/** What a plugin's descriptor offers to applications. */
export interface DeclaredUsage {
  readonly operations: readonly string[];
  readonly limits?: SizeLimits | undefined;
}

/** A mechanism as defined in `manifests/`. */
export interface MechanismSource extends MechanismFacts {
  readonly number: number;
  readonly profile: ResourceProfile;
  readonly capabilities: MechanismCapabilities;
  readonly defaults: Readonly<Record<string, unknown>>;
  /** In ascending order of cluster size. Empty for mechanisms that do not produce a sequence of decisions. */
  readonly costs: readonly MeasuredCost[];
  /** Set if the plugin is installed. */
  readonly declared?: DeclaredUsage;
}

/** The contents of `manifests/`, validated and cross-checked. */
export interface Catalog {
  readonly tiers: readonly TierSource[];
  readonly mechanisms: readonly MechanismSource[];
  /** Configuration keys that override the defaults, by tier and then by mechanism. */
  readonly overrides: Readonly<Record<string, Readonly<Record<string, Config>>>>;
  readonly rules: Rules;
  /** Set if the signed manifest of an installation has corrected the catalog. */
  readonly installed?: {
    readonly tier: TierId;
    /**
     * The mechanisms that the vendor has taken out of that tier. The host cannot tell which tier includes these
     * mechanisms now.
     */
    readonly unplaced: readonly MechanismSource[];
  };
}

/** Everything that the catalog says about one mechanism. A vendor writes it for a mechanism of their own. */
export interface CatalogEntry extends MechanismFacts {
  readonly schemaVersion: 1;
  readonly kind: 'catalog-entry';
  readonly capabilities: MechanismCapabilities;
  readonly profile: ResourceProfile;
  readonly defaults: Config;
}
