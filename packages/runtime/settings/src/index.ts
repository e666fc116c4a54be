/** @file The settings of a node. The other settings have entry points of their own, so that they load on demand. */
export { configurationProblems, type ConfigurationRule, type ConfigurationRules } from './configuration-rules.ts';
export { NODE_VALIDATORS } from './generated/node-validators.mjs';
export { canonicalSettings, type Config } from './mechanism-settings.ts';
export type { NodeConfigurationFile } from './node-configuration-file.ts';
export {
  readNodeConfiguration,
  type AuditConfiguration,
  type MechanismOffer,
  type NodeConfiguration,
  type PeerConfiguration,
} from './node-configuration.ts';
export type { SettingSources } from './sources.ts';
