import { createServer, type AddressInfo, type Server as NetServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type SecureContextOptions, Server as TlsServer, TLSSocket } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientMemory } from '../memory/client-memory.ts';
import { formatAddress, listenAddress } from '../primitives/address.ts';
import { ConnectionLimiter } from './connection-limiter.ts';
import { paceConnections } from './pace-connections.ts';

/** Node's default length of the queue of connections that wait to be accepted. The kernel caps it at `somaxconn`. */
const MIN_BACKLOG = 511;

/** Options for {@link openSocketServer}. */
export interface SocketServerOptions {
  readonly address: string;
  /** Null for plaintext, which is allowed on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** The ALPN protocols, in order of preference. */
  readonly protocols: readonly string[];
  /** Whether to reject connections without a client certificate from the CA. */
  readonly certificateNeeded: boolean;
  /** Maximum number of open connections. */
  readonly connections: number;
  /** Counts the connections, if they are those of clients. */
  readonly memory?: ClientMemory;
  /** Returns the name of the client that a connection identifies without any call, or null. */
  readonly clientOf?: (socket: Socket) => string | null;
  /** Timeout of the TLS handshake, in ms. */
  readonly handshakeMs: number;
  /** Called when a connection ends before it could make a call. */
  readonly refused: (reason: string, from: string | undefined) => void;
  /** Receives each connection after its handshake. */
  readonly open: (socket: Socket) => void;
}

/** A TCP or TLS server that is listening. */
export interface SocketServer {
  /** The bound `host:port`, useful after listening on port 0. */
  readonly address: string;
  /** Replaces the certificates for new connections. Open connections are kept. */
  reload(tls: SecureContextOptions): void;
  /** Marks a connection as authenticated, which exempts it from eviction. */
  admit(socket: Socket): void;
  /** See `ConnectionLimiter.admitAs`. */
  admitAs(socket: Socket, client: string): boolean;
  /** Stops accepting connections, waits at most `graceMs` for the open ones to end, and then closes them. */
  close(graceMs: number): Promise<void>;
}

/**
 * Accepts connections. It enforces TLS, limits their number and the time for the handshake, and reloads certificates.
 * @throws HS-2201 if it cannot listen, HS-2203 for plaintext on a non-loopback address.
 */
export async function openSocketServer(options: SocketServerOptions): Promise<SocketServer> {
  const { tls, connections } = options;
  const wanted = listenAddress(options.address, tls !== null);
  const open = (socket: Socket): void => {
    const client = socket instanceof TLSSocket && socket.authorized ? options.clientOf?.(socket) : null;
    if (client !== null) limiter.admitAs(socket, client ?? '');
    socket.setNoDelay(true);
    options.open(socket);
  };
  const handshake = {
    ALPNProtocols: [...options.protocols],
    requestCert: true,
    rejectUnauthorized: options.certificateNeeded,
    handshakeTimeout: options.handshakeMs,
  };
  const server = tls === null ? createServer(open) : createTlsServer({ ...tls, ...handshake }, open);
  if (options.memory !== undefined) paceConnections(server);
  const limiter = new ConnectionLimiter(server, connections, options.refused, options.memory);
  // After a restart, all clients connect at once.
  await bind(server, wanted, Math.max(connections, MIN_BACKLOG));
  return {
    address: formatAddress({ host: wanted.host, port: (server.address() as AddressInfo).port }),
    reload: (next) => server instanceof TlsServer && server.setSecureContext(next),
    admit: (socket) => limiter.admit(socket),
    admitAs: (socket, client) => limiter.admitAs(socket, client),
    async close(graceMs) {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      const timer = setTimeout(() => limiter.clear(), Math.max(graceMs, 0));
      if (graceMs <= 0) limiter.clear();
      await closed;
      clearTimeout(timer);
    },
  };
}

/**
 * Hint for EADDRNOTAVAIL. `hypersync certs` uses a node's advertised address as its listen address too, which fails
 * behind NAT.
 */
function unavailableAddressHint(port: number): string {
  return `This machine does not have that address. Behind NAT or a proxy, set bind_address and client_address to a local address such as 0.0.0.0:${port}, and put the public address in the peers list of the other nodes.`;
}

async function bind(
  server: NetServer,
  address: { readonly host: string; readonly port: number },
  backlog: number,
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const message = `The node cannot listen on ${formatAddress(address)}: ${cause.message}.`;
      const advice = cause.code === 'EADDRNOTAVAIL' ? { hint: unavailableAddressHint(address.port) } : {};
      reject(new HyperSyncError(codes.invalidAddress, message, { cause, ...advice }));
    });
    server.listen({ ...address, backlog }, resolve);
  });
}
