import type { Server, Socket } from 'node:net';

/** As grpc-js names it. */
export const peerOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress}:${remotePort}`;

const CROWDED = new Error('too many connections');

/**
 * The connections of a server, bounded in number. Where no place is left, the stranger goes that has been there longest: else
 * anybody could keep everybody out by saying nothing.
 */
export class Places {
  readonly #all = new Set<Socket>();
  /** By `peerOf`, since TLS has another object for the same socket. */
  readonly #strangers = new Map<string, Socket>();

  /** `refused` hears of those that are sent away, and of handshakes that fail. */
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
      // Node only tells that the time for the handshake is over.
      socket.destroy();
      if (error === CROWDED) return;
      refused(authorizationError ? `certificate refused: ${String(authorizationError)}` : error.message, remoteAddress);
    });
  }

  /** It has proved who it is, and keeps its place. */
  admit(socket: Socket): void {
    this.#strangers.delete(peerOf(socket));
  }

  /** Ends all. */
  clear(): void {
    for (const socket of this.#all) socket.destroy();
  }

  #take(socket: Socket): void {
    const peer = peerOf(socket);
    this.#all.add(socket);
    // One of the same name, to another address of this machine, could never be sent away.
    this.#strangers.get(peer)?.destroy(CROWDED);
    this.#strangers.set(peer, socket);
    socket.once('close', () => this.#free(peer, socket));
    socket.on('error', () => {}); // followed by close, and told by whoever used the socket
  }

  #free(peer: string, socket: Socket): void {
    this.#all.delete(socket);
    if (this.#strangers.get(peer) === socket) this.#strangers.delete(peer);
  }
}
