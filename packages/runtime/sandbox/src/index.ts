/** @file The sandbox in which a mechanism plugin runs. */
export { DEFAULT_LIMITS, PluginWorker, type PluginLimits, type Realm, type SandboxCode } from './plugin-worker.ts';
