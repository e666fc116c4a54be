/** @file `@hypersync/runtime/agents`: the agent registry and message router, in one process or on NATS. */
export {
  openGateway,
  type AgentGateway,
  type AgentHandler,
  type AgentMessage,
  type AgentSpec,
  type GatewayOptions,
} from '@hypersync/agents';
export { HyperSyncError, isHyperSyncError } from '@hypersync/base';
