import type { Server, Socket } from 'node:net';

/** Returns `address:port` of the remote end, as grpc-js formats it. */
export const peerOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress}:${remotePort}`;

const CROWDED = new Error('too many connections');

/**
 * Limits the number of connections to a server. At the limit it closes the oldest unauthenticated connection, so idle
 * unauthenticated connections cannot lock others out.
 */
export class Places {
  readonly #all = new Set<Socket>();
  /** Keyed by `peerOf`, because TLS wraps the same socket in another object. */
  readonly #strangers = new Map<string, Socket>();

  /** @param refused Called for each evicted connection and each failed handshake. */
  constructor(server: Server, most: number, refused: (reason: string, from: string | undefined) => void) {
    server.on('connection', (socket: Socket) => {
      this.#take(socket);
      if (this.#all.size <= most) return;
      const [peer, loser] = this.#strangers.entries().next().value!;
      this.#free(peer, loser);
      refused(CROWDED.message, loser.remoteAddress);
      loser.destroy(CROWDED);
    });
    server.on('tlsClientError', (error: Error, socket: Socket & { readonly authorizationError: Error | null }) => {
      const { authorizationError, remoteAddress } = socket;
      // Node.js reports a handshake timeout but leaves the socket open.
      socket.destroy();
      if (error === CROWDED) return;
      refused(
        authorizationError ? `certificate rejected: ${String(authorizationError)}` : error.message,
        remoteAddress,
      );
    });
  }

  /** Marks a connection as authenticated, which exempts it from eviction. */
  admit(socket: Socket): void {
    this.#strangers.delete(peerOf(socket));
  }

  /** Closes all connections. */
  clear(): void {
    for (const socket of this.#all) socket.destroy();
  }

  #take(socket: Socket): void {
    const peer = peerOf(socket);
    this.#all.add(socket);
    // An earlier connection with the same key (to another local address) would lose its entry and never be evicted.
    this.#strangers.get(peer)?.destroy(CROWDED);
    this.#strangers.set(peer, socket);
    socket.once('close', () => this.#free(peer, socket));
    socket.on('error', () => {}); // 'close' follows, and the socket's user reports the error.
  }

  #free(peer: string, socket: Socket): void {
    this.#all.delete(socket);
    if (this.#strangers.get(peer) === socket) this.#strangers.delete(peer);
  }
}
