import type { Server, Socket } from 'node:net';

/** Returns `address:port` of the remote end, as grpc-js formats it. */
export const peerOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress}:${remotePort}`;

const OVER_LIMIT = new Error('too many connections');

/**
 * Limits the number of connections to a server. At the limit it closes the oldest unauthenticated connection, so idle
 * unauthenticated connections cannot lock others out.
 */
export class ConnectionLimiter {
  readonly #all = new Set<Socket>();
  /** Keyed by `peerOf`, because TLS wraps the same socket in another object. */
  readonly #unauthenticated = new Map<string, Socket>();

  /** @param refused Called for each evicted connection and each failed handshake. */
  constructor(server: Server, limit: number, refused: (reason: string, from: string | undefined) => void) {
    server.on('connection', (socket: Socket) => {
      this.#track(socket);
      if (this.#all.size <= limit) return;
      const [peer, evicted] = this.#unauthenticated.entries().next().value!;
      this.#untrack(peer, evicted);
      refused(OVER_LIMIT.message, evicted.remoteAddress);
      evicted.destroy(OVER_LIMIT);
    });
    server.on('tlsClientError', (error: Error, socket: Socket & { readonly authorizationError: Error | null }) => {
      const { authorizationError, remoteAddress } = socket;
      // Node.js reports a handshake timeout but leaves the socket open.
      socket.destroy();
      if (error === OVER_LIMIT) return;
      refused(
        authorizationError ? `certificate rejected: ${String(authorizationError)}` : error.message,
        remoteAddress,
      );
    });
  }

  /** Marks a connection as authenticated, which exempts it from eviction. */
  admit(socket: Socket): void {
    this.#unauthenticated.delete(peerOf(socket));
  }

  /** Closes all connections. */
  clear(): void {
    for (const socket of this.#all) socket.destroy();
  }

  #track(socket: Socket): void {
    const peer = peerOf(socket);
    this.#all.add(socket);
    // An earlier connection with the same key (to another local address) would lose its entry and never be evicted.
    this.#unauthenticated.get(peer)?.destroy(OVER_LIMIT);
    this.#unauthenticated.set(peer, socket);
    socket.once('close', () => this.#untrack(peer, socket));
    socket.on('error', () => {}); // 'close' follows, and the socket's user reports the error.
  }

  #untrack(peer: string, socket: Socket): void {
    this.#all.delete(socket);
    if (this.#unauthenticated.get(peer) === socket) this.#unauthenticated.delete(peer);
  }
}
