/** @file Functions of `@hypersync/settings` with their released signatures, which take all rules of a catalog. */
import {
  configurationProblems as findProblems,
  readNodeConfiguration as readConfiguration,
  type Config,
  type NodeConfiguration,
  type SettingSources,
} from '@hypersync/settings';
import type { Rules } from '../catalog/catalog-types.ts';

/** The mechanisms that `protocol` can select, and the rules for their configuration. */
export interface MechanismOffer {
  /** The default configuration of each mechanism, by ID. */
  readonly mechanisms: ReadonlyMap<string, Config>;
  readonly rules: Rules;
}

/** Resolves a node's configuration from flags, environment variables and the file. */
export const readNodeConfiguration: (sources: SettingSources, offer: MechanismOffer) => NodeConfiguration =
  readConfiguration;

/** Returns the violations of `validation-rules.yaml` in one configuration. */
export const configurationProblems: (
  rules: Rules,
  mechanism: string,
  config: Config,
) => ReturnType<typeof findProblems> = findProblems;
