/** @file The released entry point of the access rules, which are now in `@hypersync/access`. */
export { ACTIONS, isKeyAction, type Action } from '@hypersync/access';
export { DEFAULT_POLICY, type DecisionPoint, type Denial, type Permission, type Requester } from '@hypersync/access';
export { AccessGuard } from '@hypersync/access';
export { accessFor, ALL_KEYS, permissionsFor, permissionsForProposal } from '@hypersync/access';
export { prefixRange, type KeyRange } from '@hypersync/kv-model';
export { ROLES, type Role } from '@hypersync/access';
