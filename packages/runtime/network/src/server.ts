/** @file The parts of the client service from which other gRPC listeners are built. */
export {
  HealthCheckRequestSchema,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as ServingStatus,
} from './generated/health_pb.ts';
export { WINDOW } from './grpc/dialer.ts';
export { failCall, listen, type Call, type Method } from './grpc/listener.ts';
export { openSocketServer, type SocketServerOptions } from './grpc/socket-server.ts';
export { requireLoopbackHost, requireSameOrigin } from './primitives/browser-guard.ts';
export { Accounts, type Account } from './rpc-server/accounts.ts';
export { ClientAuthenticator } from './rpc-server/auth.ts';
export type { Reader } from './rpc-server/quota.ts';
export { guardOf } from './rpc-server/service.ts';
