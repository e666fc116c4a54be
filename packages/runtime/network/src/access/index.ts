/** @file The decision point that all listeners ask. It is also an entry point that does not load gRPC. */
export { ACTIONS, isKeyAction, type Action } from './actions.ts';
export { DEFAULT_POLICY, type DecisionPoint, type Denial, type Permission, type Requester } from './decision-point.ts';
export { AccessGuard } from './guard.ts';
export { accessFor, ALL_KEYS, permissionsFor, permissionsForProposal } from './permissions.ts';
export { prefixRange, type KeyRange } from '../store/model.ts';
export { ROLES, type Role } from '../tls/identity.ts';
