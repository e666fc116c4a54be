/**
 * @file Deterministic building blocks for consensus mechanisms: quorums, codecs, effects, signatures and request
 * handling.
 */
export { invariant } from '@hypersync/base';
export { ByteReader, ByteWriter, compareBytes, sameBytes } from './codec.ts';
export { Prng } from './prng.ts';
export { WeightTable } from './weights.ts';
export { UnreachablePeers } from './unreachable-peers.ts';
export { EffectsBuilder } from './effects-builder.ts';
export { NONE, withOneMore, withoutFirst } from './short-list.ts';
export { StateWriter, type PlainData } from './state-writer.ts';
export { sha256 } from './sha256.ts';
export { decodeUtf8, encodeUtf8 } from './utf8.ts';
export {
  Authenticator,
  decodeEnvelope,
  encodeEnvelope,
  MAX_SIGNATURE,
  type AuthenticatorOptions,
  type Signed,
  type Verdict,
  signedBytes,
} from './authenticator.ts';
export { Authorship, type Authored } from './authorship.ts';
export {
  BATCH_OVERHEAD,
  SignedBatchPool,
  certifierOf,
  isProven,
  tookEffect,
  type DecisionClaim,
  type ProofRules,
  batchSignature,
  batchStatement,
  RequestTracker,
  Compaction,
  coveredBy,
  decodeStable,
  encodeStable,
  readCompaction,
  writeCompaction,
  decodeStopSign,
  encodeStopSign,
  hashKey,
  hashList,
  Inbox,
  Ledger,
  makeSignedBatch,
  MAX_OPERATIONS,
  OPERATION_OVERHEAD,
  ORIGIN_WINDOW,
  readSignedBatch,
  retryKey,
  Savepoints,
  ServingBudget,
  writeSignedBatch,
  type Applied,
  type SignedBatch,
  type SignedBatchLimits,
  type RequestTrackerOptions,
  type CompactionMessage,
  type CompactionOptions,
  type Snapshot,
  type StableSnapshot,
  type LedgerOptions,
  type Operation,
  type OperationKind,
  describeReadMessage,
  QuorumReads,
  readReadMessage,
  writeReadMessage,
  type QuorumReadsOptions,
  type ReadingReplica,
  type ReadMessage,
  type ReadProgress,
} from './operations/index.ts';
export { SESSION_WINDOW, Sessions } from './operations/sessions.ts';
export { AntiEntropyTimer } from './convergence/anti-entropy-timer.ts';
export { type FinalState, EpochEnd } from './convergence/epoch-end.ts';
export {
  type StateFormat,
  stateTransferHooks,
  KEY_BYTES,
  validateKey,
  readEntries,
  encodeFinalState,
  writeEntries,
} from './convergence/state-transfer.ts';
export { DigestTargets } from './convergence/digest-targets.ts';
export { decodeStorageOwner, encodeStorageOwner } from './convergence/storage-owner.ts';
export { Pause } from './convergence/pause.ts';
export { FrontierCut } from './convergence/frontier-cut.ts';
export { StableOutput } from './convergence/stable-output.ts';
export { SessionTable } from './convergence/session-table.ts';
export { encodeReceipt, positionFromReceipt } from './convergence/receipt.ts';
export {
  type Vector,
  zeroVector,
  covers,
  equalVectors,
  joinVectors,
  meetVectors,
  raised,
  toRecord,
  fromRecord,
  writeVector,
  readVector,
} from './convergence/version-vector.ts';
export { type IntegerSetting, integerProblems, settingProblems, withDefaults } from './convergence/integer-settings.ts';
export {
  ReliableBroadcast,
  type BroadcastStatement,
  type BroadcastStep,
  type Committee,
} from './broadcast/reliable-broadcast.ts';
export { decodeBroadcast, encodeBroadcast, FIRST_FREE_TAG } from './broadcast/broadcast-statement.ts';
export { describeSeriesMessage } from './agreements/describe-message.ts';
export { seriesApi } from './agreements/api.ts';
export { AgreementSeries } from './agreements/series.ts';
export { decodeSeriesMessage, encodeSeriesMessage, type SeriesMessage } from './agreements/messages.ts';
export type { AgreementProtocol, StatementLimits } from './agreements/protocol.ts';
export {
  SERIES_SETTINGS,
  type SeriesSetup,
  type SeriesSettings,
  type SeriesSpace,
} from './agreements/series-options.ts';
export { STOP_STATEMENT_BYTES } from './agreements/stop-agreement.ts';
export {
  acos,
  acosh,
  asin,
  asinh,
  atan,
  atan2,
  cos,
  cosh,
  euclideanNorm,
  exp,
  expm1,
  log,
  log1p,
  PI,
  sin,
  sinh,
  tanh,
} from './numeric/elementary.ts';
export {
  cholesky,
  determinant3,
  identity,
  multiply,
  nearestRotation,
  solveLower,
  spectralMap,
  spectrum,
  symmetrised,
  transpose,
  type Matrix,
  type Spectrum,
} from './numeric/matrices.ts';

export type { Rejection } from './effects-builder.ts';
export { Writers } from './convergence/writers.ts';
export { BYTES_SCHEMA, bytesFromJson, bytesToJson, fromBase64, toBase64 } from './keyed/json-bytes.ts';
export { scanKeys } from './keyed/scan.ts';
export { compareKeys, SortedKeys } from './keyed/sorted-keys.ts';
export { Checksum } from './convergence/checksum.ts';
