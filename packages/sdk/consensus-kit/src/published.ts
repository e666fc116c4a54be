/** @file The published names of `@hypersync/consensus-kit`. */

// Basics
export {
  ByteReader,
  ByteWriter,
  decodeUtf8,
  EffectsBuilder,
  encodeUtf8,
  integerProblems,
  invariant,
  Prng,
  settingProblems,
  sha256,
  StateWriter,
  UnreachablePeers,
  WeightTable,
  withDefaults,
} from './index.ts';

// Signatures
export { Authenticator, Authorship, type Signed, type Verdict } from './index.ts';

// Byzantine total order
export {
  batchSignature,
  batchStatement,
  certifierOf,
  Compaction,
  coveredBy,
  decodeStable,
  decodeStopSign,
  encodeStable,
  encodeStopSign,
  Inbox,
  isProven,
  tookEffect,
  Ledger,
  makeSignedBatch,
  QuorumReads,
  readCompaction,
  readReadMessage,
  readSignedBatch,
  RequestTracker,
  Savepoints,
  ServingBudget,
  Sessions,
  SignedBatchPool,
  writeCompaction,
  writeReadMessage,
  writeSignedBatch,
  type DecisionClaim,
  type ReadProgress,
  type SignedBatch,
} from './index.ts';

// Mechanisms without a total order
export {
  AntiEntropyTimer,
  BYTES_SCHEMA,
  bytesFromJson,
  bytesToJson,
  compareKeys,
  encodeFinalState,
  EpochEnd,
  fromBase64,
  FrontierCut,
  KEY_BYTES,
  readEntries,
  scanKeys,
  SessionTable,
  SortedKeys,
  StableOutput,
  stateTransferHooks,
  toBase64,
  validateKey,
  writeEntries,
  Writers,
  type StateFormat,
} from './index.ts';

// Version vectors
export {
  covers,
  equalVectors,
  fromRecord,
  joinVectors,
  meetVectors,
  raised,
  readVector,
  toRecord,
  writeVector,
  zeroVector,
  type Vector,
} from './index.ts';

// Approximate agreement
export {
  AgreementSeries,
  decodeBroadcast,
  encodeBroadcast,
  ReliableBroadcast,
  SERIES_SETTINGS,
  seriesApi,
  type AgreementProtocol,
  type SeriesSpace,
} from './index.ts';

// Elementary functions and matrices
export {
  acos,
  acosh,
  asin,
  asinh,
  atan,
  atan2,
  cholesky,
  cos,
  cosh,
  determinant3,
  euclideanNorm,
  exp,
  expm1,
  identity,
  log,
  log1p,
  multiply,
  nearestRotation,
  PI,
  sin,
  sinh,
  solveLower,
  spectralMap,
  spectrum,
  symmetrised,
  tanh,
  transpose,
  type Matrix,
} from './index.ts';
