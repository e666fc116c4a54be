/** @file The published names of `@hypersync/interface`. */

// A mechanism and its descriptor
export {
  INTERFACE_VERSION,
  type ConfigProblem,
  type ConsensusMechanism,
  type Descriptor,
  type DurableImage,
  type Guarantee,
  type Heritage,
  type Inheritance,
  type KeyedValues,
  type MechanismInit,
  type MechanismPlugin,
  type Status,
} from './index.ts';

// Inputs and effects
export {
  type CallRequest,
  type Decision,
  type Effects,
  type Input,
  type Outcome,
  type Position,
  type Sealed,
  type StateRequest,
  type StateResult,
  type TypedValue,
} from './index.ts';

// Basic types
export {
  type Epoch,
  type Member,
  type Membership,
  type Micros,
  type NodeId,
  type Ticket,
  type Token,
} from './index.ts';

// The encoding of inputs for the sandbox
export { AbiWriter, decodeInputs, encodeInputs } from './index.ts';
