/**
 * @file The interface between a consensus mechanism and its driver (the host or the simulator), and the sandbox ABI.
 */
export { INTERFACE_VERSION } from './version.ts';
export type {
  ApproximateOp,
  CausalOp,
  ConvergentOp,
  Guarantee,
  Op,
  OpKind,
  Position,
  RegisterOp,
  TotalOrderOp,
  VersionVector,
} from './guarantee.ts';
export { OP_KINDS } from './guarantee.ts';
export type {
  Capabilities,
  Complexity,
  Descriptor,
  FaultBounds,
  FormatRange,
  OperationSpec,
  ReadLevel,
  Timing,
} from './descriptor.ts';
export { applicationOperations, currentSettings, formatsOf, wantsClock } from './descriptor.ts';
export type {
  CryptoRequest,
  Decision,
  Effects,
  Install,
  Lane,
  Misbehaviour,
  Outcome,
  Persist,
  RejectReason,
  Resolution,
  Sealed,
  Send,
  StoreOp,
} from './effects.ts';
export { noEffects } from './effects.ts';
export { NO_SESSION_ID, SUSPECT_PHI } from './inputs.ts';
export { afterIn, extended, NEW_SESSION, type SessionToken } from './session-token.ts';
export type { Input, RequestInput } from './inputs.ts';
export type { Epoch, Json, Micros, NodeId, StopSign, Ticket, Token } from './primitives.ts';
export type {
  ConfigProblem,
  ConsensusMechanism,
  DurableImage,
  FaultClaim,
  Heritage,
  Inheritance,
  KeyedValues,
  MechanismInit,
  MechanismPlugin,
  ProofContext,
  Status,
} from './mechanism.ts';
export type { Member, Membership } from './primitives.ts';
export { AbiReader, AbiWriter, decodeUtf8, encodeUtf8 } from './abi/bytes.ts';
export {
  decodeConfig,
  decodeInit,
  decodeInputs,
  decodeProblems,
  decodeStatus,
  decodeValue,
  encodeConfig,
  encodeInit,
  encodeInput,
  encodeInputs,
  encodeNow,
  encodeProblems,
  encodeStatus,
  encodeValue,
  type StepRequest,
} from './abi/calls.ts';
export { decodeFaultClaim, decodeProofRequest, encodeFaultClaim, encodeProofRequest } from './abi/proofs.ts';
export { decodeEffects, encodeEffects, readDecision, writeDecision, type StepReply } from './abi/effects.ts';
export {
  decodeEntriesReply,
  decodeImageReply,
  decodeInherit,
  encodeEntries,
  encodeEntriesReply,
  encodeImageReply,
  encodeInherit,
  readEntries,
  type InheritRequest,
} from './abi/state-transfer.ts';
export { readLineage, readVector, writeLineage, writeVector, type AbiValue } from './abi/values.ts';
export { MECHANISM_FEATURES } from './features.ts';
export { extendLineage, startLineage, writerId, type Lineage, type Writer } from './lineage.ts';
export type {
  CallRequest,
  DeleteRequest,
  DigestRequest,
  GetRequest,
  ImportRequest,
  ScanRequest,
  StateEntry,
  StateRequest,
  StateResult,
  TypedValue,
} from './requests.ts';
export { resolveLimit, type SizeLimit, type SizeLimits } from './size-limits.ts';
