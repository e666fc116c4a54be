import type { IncomingMessage, Server, ServerResponse } from 'node:http';

/** The bytes that must arrive in each period, so that a client cannot hold a connection by sending very slowly. */
const MIN_PROGRESS_BYTES = 16 * 1024;

const TIMED_OUT = 'HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Length: 0\r\n\r\n';

/** Closes the connection of a request whose body makes no progress during one period. */
export function closeStalledBodies(server: Server, periodMs: number): void {
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    const { socket, headers } = request;
    if (headers['content-length'] === undefined && headers['transfer-encoding'] === undefined) return;
    let counted = socket.bytesRead;
    let isHeldBack = false;
    const timer = setInterval(() => {
      if (request.complete || socket.destroyed) return clearInterval(timer);
      const arrived = socket.bytesRead - counted;
      counted += arrived;
      // The client is not to blame for a period in which the server paused the request.
      const wasHeldBack = isHeldBack;
      isHeldBack = request.isPaused();
      if (arrived >= MIN_PROGRESS_BYTES || isHeldBack || wasHeldBack) return;
      if (socket.writable && !response.headersSent) socket.write(TIMED_OUT);
      socket.destroy();
    }, periodMs).unref();
    request.once('close', () => clearInterval(timer));
  });
}
