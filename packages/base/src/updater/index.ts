/** @file What a node and its updater share. Neither may import the other's package. */
export { installationIdentity } from './identity.ts';
export * from './messages.ts';
export * as shape from '../shape.ts';
export type { SocketAddress } from '../platform/index.ts';
export { receiveLines, socketAddress } from './socket.ts';
