/** @file The published names of `@hypersync/interface`. */

// A mechanism and its descriptor
export {
  INTERFACE_VERSION,
  type Complexity,
  type ConfigProblem,
  type ConsensusMechanism,
  type Descriptor,
  type DurableImage,
  type FaultClaim,
  type Guarantee,
  type Heritage,
  type Inheritance,
  type KeyedValues,
  type MechanismInit,
  type MechanismPlugin,
  type OperationSpec,
  type ProofContext,
  type ReadLevel,
  type Status,
} from './index.ts';

// Inputs and effects
export type {
  CallRequest,
  ConvergentOp,
  Decision,
  Effects,
  Input,
  Install,
  Lane,
  Misbehaviour,
  Op,
  Outcome,
  Persist,
  Position,
  RejectReason,
  ScanRequest,
  Sealed,
  Send,
  SessionToken,
  StateRequest,
  StateResult,
  StopSign,
  StoreOp,
  TypedValue,
} from './index.ts';

// Basic types
export type { Epoch, Json, Member, Membership, Micros, NodeId, Ticket, Token, VersionVector } from './index.ts';

// The encoding of inputs for the sandbox
export { AbiWriter, decodeInputs, encodeInputs } from './index.ts';
