/** @file The parts of the client service from which other gRPC listeners are built. */
export { WINDOW } from './grpc/dialer.ts';
export { openSocketServer, type SocketServerOptions } from './grpc/socket-server.ts';
export { Accounts, type Account } from './rpc-server/accounts.ts';
export { ClientAuthenticator } from './rpc-server/auth.ts';
export type { Reader } from './rpc-server/quota.ts';
export { guardOf } from './rpc-server/service.ts';
