import type { Server, Socket } from 'node:net';

/** Identifying a client and serving its first call takes a few milliseconds. */
const CONNECTIONS_PER_TURN = 4;

/**
 * Hands a server's TLS connections to its current listeners a few at a time. Many handshakes can end in one turn of the
 * event loop, and serving all of them in that turn would hold up the node's heartbeats.
 */
export function paceConnections(server: Server): void {
  const listeners = server.listeners('secureConnection');
  const waiting: Socket[] = [];
  let served = 0;
  const serve = (socket: Socket): void => {
    if (served === 0) setImmediate(nextTurn);
    served++;
    if (!socket.destroyed) for (const listener of listeners) listener.call(server, socket);
  };
  const nextTurn = (): void => {
    served = 0;
    for (const socket of waiting.splice(0, CONNECTIONS_PER_TURN)) serve(socket);
  };
  server.removeAllListeners('secureConnection').on('secureConnection', (socket: Socket) => {
    if (served < CONNECTIONS_PER_TURN) serve(socket);
    else waiting.push(socket.on('error', () => socket.destroy()));
  });
}
