/** @file The sandbox in which a mechanism plugin runs. */
export { DEFAULT_LIMITS, limitsForState, type PluginLimits } from './limits.ts';
export { PluginWorker, type Realm, type SandboxCode } from './plugin-worker.ts';
