/** @file An agent registry and message router that runs in one process or across gateways on NATS. */
export { checkName, checkQuery, checkSpec } from './core/checks.ts';
export type * from './core/types.ts';
export { openGateway } from './open-gateway.ts';
