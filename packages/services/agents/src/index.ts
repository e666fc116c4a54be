/**
 * @file A registry of messaging agents and a router of their messages, which runs in one process or across gateways on
 * NATS.
 */
export { checkName, checkQuery, checkSpec } from './core/checks.ts';
export type {
  AgentGateway,
  AgentHandler,
  AgentInfo,
  AgentMessage,
  AgentPage,
  AgentQuery,
  AgentSpec,
  CloseReceipt,
  GatewayOptions,
  GroupReceipt,
  NatsOptions,
  Payload,
  RequestOptions,
  SendOptions,
  AgentWatchOptions,
} from './core/types.ts';
export { openGateway } from './open-gateway.ts';
