/** @file The published names of `@hypersync/base`. */
export {
  HyperSyncError,
  invariant,
  isHyperSyncError,
  type ErrorCode,
  type JsonBytes,
  type JsonObject,
  type JsonValue,
} from './index.ts';
