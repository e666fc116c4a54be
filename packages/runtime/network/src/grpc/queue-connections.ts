import type { Server, Socket } from 'node:net';
import type { ConnectionLimiter } from './connection-limiter.ts';

/**
 * How long a connection may wait for room, and how long it then has for its first request before it can be evicted. The
 * time restarts whenever any connection sends its first request, so that a slow client's burst is not taken for a
 * flood.
 */
const PATIENCE_MS = 3000;
/** The longest wait, so that a flood cannot delay others indefinitely by sending a request now and then. */
const MAX_WAIT_MS = 10_000;
const POLL_MS = 5;

/**
 * Makes new connections wait, unread, while the limiter could accept them only by evicting another new connection. Each
 * connection of a burst is therefore read and answered in its turn. Nothing is buffered for a waiting connection. Once
 * a connection has waited too long, or `limit` others are waiting, the oldest connection is evicted after all, so that
 * a flood cannot lock anybody out.
 *
 * Call it after all other `connection` listeners have been added.
 */
export function queueConnections(server: Server, limiter: ConnectionLimiter, limit: number): void {
  const listeners = server.listeners('connection');
  const waiting: { readonly socket: Socket; readonly since: number }[] = [];
  let timer: NodeJS.Timeout | undefined;

  const serve = (socket: Socket): void => {
    // The socket starts reading as an unpaused one would have. A TLS server must not pause the socket that wraps it.
    Object.assign(socket, { readableFlowing: null }).read(0);
    Object.assign(server, { pauseOnConnect: false });
    for (const listener of listeners) listener.call(server, socket);
    Object.assign(server, { pauseOnConnect: true });
  };
  const isOverdue = (since: number): boolean =>
    performance.now() >= Math.min(Math.max(since, limiter.lastArrival) + PATIENCE_MS, since + MAX_WAIT_MS);
  const serveThoseDue = (): void => {
    clearTimeout(timer);
    if (!server.listening) for (const { socket } of waiting.splice(0)) socket.destroy();
    while (waiting.length > 0) {
      const victimSince = limiter.nextVictimSince();
      if (victimSince !== null && waiting.length <= limit && !isOverdue(Math.min(victimSince, waiting[0]!.since)))
        break;
      serve(waiting.shift()!.socket);
    }
    if (waiting.length > 0) timer = setTimeout(serveThoseDue, POLL_MS);
  };

  Object.assign(server, { pauseOnConnect: true });
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    waiting.push({ socket: socket.on('error', () => socket.destroy()), since: performance.now() });
    serveThoseDue();
  });
}
