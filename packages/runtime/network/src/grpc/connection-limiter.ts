import type { Server, Socket } from 'node:net';
import { constants } from 'node:os';
import type { ClientMemory } from '../memory/client-memory.ts';
import { ANONYMOUS, COSTS } from '../memory/connection-memory.ts';

/** Returns `address:port` of the remote end, as grpc-js formats it. */
export const peerOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress}:${remotePort}`;

const OVER_LIMIT = new Error('too many connections');

/** A listener may have this many unauthenticated connections even if those of the others have taken the memory. */
const MIN_UNAUTHENTICATED = 8;

const SWEEP_MS = 1000;

/**
 * Whether the other end has reset a connection. If a write of HTTP/2 over TLS is the first to meet the reset, Node.js
 * stops reading and emits no event. The socket's public properties are cached, so this function asks its handle.
 */
function isReset(socket: Socket): boolean {
  const handle = Reflect.get(socket, '_handle') as { getpeername?: (address: object) => number } | null;
  return handle?.getpeername?.({}) === -constants.errno.ENOTCONN;
}

/**
 * Limits the number of connections to a server, and their memory. At a limit it closes the oldest unauthenticated
 * connection, so idle unauthenticated connections cannot lock others out.
 */
export class ConnectionLimiter {
  /** All open connections, with the client whose memory each counts against. */
  readonly #all = new Map<Socket, string>();
  /** Keyed by `peerOf`, because TLS wraps the same socket in another object. */
  readonly #unauthenticated = new Map<string, Socket>();
  readonly #memory: ClientMemory | undefined;
  readonly #limit: number;
  readonly #unansweredSince = new WeakMap<Socket, number>();
  #lastArrival = -Infinity;

  /** @param refused Called for each evicted connection and each failed handshake. */
  constructor(
    server: Server,
    limit: number,
    refused: (reason: string, from: string | undefined) => void,
    memory?: ClientMemory,
  ) {
    this.#memory = memory;
    this.#limit = limit;
    if (memory !== undefined) this.#sweepWhileListening(server);
    server.on('connection', (socket: Socket) => {
      this.#track(socket);
      const hasMemory =
        this.#unauthenticated.size <= MIN_UNAUTHENTICATED ||
        memory?.connections.take(ANONYMOUS.connections, 0, 'anonymous') !== false;
      if (this.#all.size <= limit && hasMemory) return;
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

  /** When a new connection has last sent its first request. */
  get lastArrival(): number {
    return this.#lastArrival;
  }

  /**
   * Returns when the connection that a new one would evict was opened. Returns null if there is room, or if the
   * connection has already been answered.
   */
  nextVictimSince(): number | null {
    const hasMemory =
      this.#unauthenticated.size < MIN_UNAUTHENTICATED ||
      this.#memory?.connections.hasRoom(ANONYMOUS.connections, COSTS.connection, 'anonymous') !== false;
    if (this.#all.size < this.#limit && hasMemory) return null;
    const [oldest] = this.#unauthenticated.values();
    return (oldest && this.#unansweredSince.get(oldest)) ?? null;
  }

  /** Notes that a request has been answered. If its connection is unauthenticated, eviction loses nothing. */
  noteAnswer(socket: Socket): void {
    const tracked = this.#unauthenticated.get(peerOf(socket));
    if (tracked !== undefined && this.#unansweredSince.delete(tracked)) this.#lastArrival = performance.now();
  }

  /** Marks a connection as authenticated, which exempts it from eviction. */
  admit(socket: Socket): void {
    this.admitAs(socket, '');
  }

  /** Like `admit`, and counts the connection as that of a client. Returns false if the client has no memory for it. */
  admitAs(socket: Socket, client: string): boolean {
    const peer = peerOf(socket);
    const tracked = this.#unauthenticated.get(peer);
    if (tracked === undefined) return true;
    this.#lastArrival = performance.now();
    if (this.#memory?.connections.take(client, COSTS.connection, 'lasting') === false) return false;
    this.#memory?.connections.free(ANONYMOUS.connections, COSTS.connection);
    this.#memory?.sendQueues.add(tracked, client);
    this.#all.set(tracked, client);
    this.#unauthenticated.delete(peer);
    return true;
  }

  /** Closes all connections. */
  clear(): void {
    for (const socket of this.#all.keys()) socket.destroy();
  }

  /**
   * Closes reset connections periodically. The connections of a crashed client would otherwise count against its memory
   * after it has restarted.
   */
  #sweepWhileListening(server: Server): void {
    const sweep = (): void => {
      for (const socket of this.#all.keys()) if (isReset(socket)) socket.destroy();
    };
    server.once('listening', () => {
      const timer = setInterval(sweep, SWEEP_MS).unref();
      server.once('close', () => clearInterval(timer));
    });
  }

  #track(socket: Socket): void {
    const peer = peerOf(socket);
    this.#unansweredSince.set(socket, performance.now());
    this.#all.set(socket, ANONYMOUS.connections);
    this.#memory?.connections.add(ANONYMOUS.connections, COSTS.connection);
    // An earlier connection with the same key (to another local address) would lose its entry and never be evicted.
    this.#unauthenticated.get(peer)?.destroy(OVER_LIMIT);
    this.#unauthenticated.set(peer, socket);
    socket.once('close', () => this.#untrack(peer, socket));
    socket.on('error', () => {}); // 'close' follows, and the socket's user reports the error.
  }

  #untrack(peer: string, socket: Socket): void {
    const client = this.#all.get(socket);
    if (client !== undefined) this.#memory?.connections.free(client, COSTS.connection);
    this.#all.delete(socket);
    if (this.#unauthenticated.get(peer) === socket) this.#unauthenticated.delete(peer);
  }
}
