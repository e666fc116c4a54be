/** @file `@hypersync/runtime/agents`: the agent registry and message router, in one process or on NATS. */
export * from '@hypersync/agents';
export { HyperSyncError, isHyperSyncError } from '@hypersync/base';
