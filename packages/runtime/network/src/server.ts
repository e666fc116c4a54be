/** @file The parts of the client service from which other gRPC listeners are built. */
export {
  HealthCheckRequestSchema,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as ServingStatus,
} from './generated/health_pb.ts';
export { WINDOW } from './grpc/dialer.ts';
export { openSocketServer, type SocketServerOptions } from './grpc/socket-server.ts';
export { requireLoopbackHost, requireSameOrigin } from './primitives/browser-guard.ts';
export { Accounts, type Account } from './rpc-server/accounts.ts';
export { ClientAuthenticator } from './rpc-server/auth.ts';
export { guardOf } from './rpc-server/service.ts';
