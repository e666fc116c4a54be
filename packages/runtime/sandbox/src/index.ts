/** @file The sandbox in which a mechanism plugin runs. */
export { NEWEST_FEATURE_VERSION } from './abi.ts';
export { checkPlugin, checkUpgrade, rehearse, type PluginCheck } from './check.ts';
export { DEFAULT_LIMITS, limitsForState, type PluginLimits } from './limits.ts';
export { PluginWorker, stackOf, type Realm, type SandboxCode } from './plugin-worker.ts';
