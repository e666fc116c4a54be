/** @file The access rules that all listeners of a node share: roles, actions, permissions and the decision point. */
export { ACTIONS, isKeyAction, isPersonalAction, type Action } from './actions.ts';
export {
  DEFAULT_POLICY,
  delegateTo,
  wrapDecisions,
  type AccessRecorder,
  type DecisionPoint,
  type Denial,
  type Permission,
  type PersonalScope,
  type Requester,
} from './decision-point.ts';
export { AccessGuard } from './guard.ts';
export type { AccessOutcome, KeyAccess, KeyOperation } from './key-accesses.ts';
export {
  accessFor,
  ALL_KEYS,
  permissionsFor,
  permissionsForMutation,
  permissionsForProposal,
  permissionsForValue,
} from './permissions.ts';
export { ROLES, type ClientIdentity, type Role } from './roles.ts';
