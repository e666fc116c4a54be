/** @file The published names of `@hypersync/base`. */
export { HyperSyncError, invariant, isHyperSyncError, type ErrorCode } from './index.ts';
