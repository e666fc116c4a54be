/** @file The types of the catalog and of the files that it is loaded from. */
import type { TierId } from './tier.ts';
import type { ConfigurationRule } from '@hypersync/settings';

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
}
