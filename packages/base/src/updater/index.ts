/** @file What a node and its updater share. Neither may import the other's package. */
export { installationIdentity } from './identity.ts';
export * from './messages.ts';
export * as shape from '../shape.ts';
export { receiveLines, socketAddress, type SocketAddress } from './socket.ts';
