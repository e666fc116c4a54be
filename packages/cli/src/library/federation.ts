/** @file `@hypersync/runtime/federation`: leader election, roles and guarded commands for your own programs. */
export * from '@hypersync/federation';
export { connect, HyperSyncError, isHyperSyncError } from '@hypersync/client';
