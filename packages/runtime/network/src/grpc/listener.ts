import type { ServerHttp2Stream } from 'node:http2';
import { createServer, type AddressInfo, type Server as NetServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type SecureContextOptions, TLSSocket } from 'node:tls';
import { Server, ServerCredentials, type ServerDuplexStream, type ServiceDefinition, type status } from '@grpc/grpc-js';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { formatAddress, listenAddress } from '../primitives/address.ts';
import { WINDOW } from './dialer.ts';
import { peerOf, ConnectionLimiter } from './connection-limiter.ts';

export type Call = ServerDuplexStream<Buffer, Buffer>;

const KEEPALIVE = { 'grpc.keepalive_time_ms': 10_000, 'grpc.keepalive_timeout_ms': 10_000 };

/** Maximum size of everything that an unauthenticated client sends in one call, in bytes. */
const ANONYMOUS_CALL_BYTES = 4096;

/** A gRPC method. Each is served as a bidirectional stream, which the other kinds of method equal on the wire. */
export interface Method {
  readonly path: string;
  /**
   * Returns whether the call is accepted, or `anonymous` if it is accepted without authentication. An anonymous call
   * does not protect its connection from eviction. Destroying `socket`, the call's connection, ends the call
   * immediately.
   */
  readonly accept: (call: Call, socket: Socket) => boolean | 'anonymous';
}

/** Ends a call with an error status. */
export function failCall(call: Call, code: status, details: string): void {
  call.emit('error', { code, details });
}

export interface GrpcListener {
  /** The bound `host:port`, useful after listening on port 0. */
  readonly address: string;
  /** Replaces the certificates for new connections. Open connections are kept. */
  reload(tls: SecureContextOptions): void;
  /**
   * Closes all connections. A call emits `close` before its status is on the wire, so a caller that has ended its calls
   * passes `graceMs`, the longest time that the connections get to deliver what was sent.
   */
  close(graceMs?: number): Promise<void>;
}

/** Defines a bidirectional streaming method whose messages are already encoded. */
function streamMethod(path: string): ServiceDefinition[string] {
  const same = (bytes: Buffer): Buffer => bytes;
  return {
    path,
    requestStream: true,
    responseStream: true,
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
}

/** A listener's main method and settings. */
interface ListenOptions extends Method {
  readonly address: string;
  /** Null for plaintext, which is allowed on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** Whether to reject connections without a client certificate from the CA. */
  readonly certificateNeeded: boolean;
  /** Methods to serve besides the main one. */
  readonly otherMethods?: readonly Method[];
  /** Maximum size of a gRPC message, in bytes. */
  readonly frameBytes: number;
  /** Maximum number of open connections. */
  readonly connections: number;
  /** Maximum number of concurrent calls on one connection. @default 16 */
  readonly streams?: number;
  /** Keeps a connection open between calls once it has authenticated. For services with short calls. */
  readonly keepsIdle?: true;
  /** Pings idle connections and closes those that do not respond. For services without their own heartbeats. */
  readonly keepalive?: true;
  /**
   * Timeout in ms for the TLS handshake, and for a connection that has no accepted call. @default LIMITS.handshakeMs
   */
  readonly handshakeMs?: number;
  /** Called when a connection ends before it could make a call. */
  readonly refused: (reason: string, from: string | undefined) => void;
}

/**
 * Serves gRPC behind our own socket server, which enforces TLS, limits the number of connections and the time to
 * authenticate, and can reload certificates.
 * @throws HS-2201 if it cannot listen, HS-2203 for plaintext on a non-loopback address.
 */
export async function listen(options: ListenOptions): Promise<GrpcListener> {
  const { tls, refused, handshakeMs = LIMITS.handshakeMs } = options;
  const wanted = listenAddress(options.address, tls !== null);
  const grpc = new Server({
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': options.frameBytes,
    'grpc.max_concurrent_streams': options.streams ?? 16,
    ...(options.keepalive === true ? KEEPALIVE : {}),
  });
  const connections = new Map<string, IdleGuard>();
  for (const { path, accept } of [options, ...(options.otherMethods ?? [])]) {
    const serve = (call: Call): void => {
      const connection = connections.get(call.getPeer());
      if (connection === undefined) return;
      const accepted = accept(call, connection.socket);
      if (accepted === false) return;
      connection.track(call);
      if (accepted === 'anonymous') return limitInput(call, connection.socket);
      if (connection.isAuthenticated) return;
      connection.authenticated(options.keepsIdle === true);
      enlargeWindow(call);
      limiter.admit(connection.socket);
    };
    grpc.addService({ stream: streamMethod(path) }, { stream: serve });
  }
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  const open = (socket: Socket): void => {
    const peer = peerOf(socket);
    if (connections.has(peer)) {
      // The same remote address and port, connected to another local address. Calls are matched to sockets by that key,
      // so calls on one connection would be attributed to the other's certificate.
      refused('a second connection from the same address and port', socket.remoteAddress);
      return void socket.destroy();
    }
    if (socket instanceof TLSSocket && socket.authorized) limiter.admit(socket);
    connections.set(peer, new IdleGuard(socket, handshakeMs));
    socket.once('close', () => connections.delete(peer));
    socket.setNoDelay(true);
    injector.injectConnection(socket);
  };
  const handshake = { ALPNProtocols: ['h2'], requestCert: true, rejectUnauthorized: options.certificateNeeded };
  const server =
    tls === null ? createServer(open) : createTlsServer({ ...tls, ...handshake, handshakeTimeout: handshakeMs }, open);
  const limiter = new ConnectionLimiter(server, options.connections, refused);
  await bind(server, wanted);
  return {
    address: formatAddress({ host: wanted.host, port: (server.address() as AddressInfo).port }),
    reload: (next) => 'setSecureContext' in server && server.setSecureContext(next),
    async close(graceMs = 0) {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      if (graceMs > 0) await shutDownGracefully(grpc, closed, graceMs);
      grpc.forceShutdown();
      limiter.clear();
      await closed;
    },
  };
}

/** Sends GOAWAY on every connection, and waits at most `graceMs` until all have finished their streams and closed. */
async function shutDownGracefully(grpc: Server, closed: Promise<void>, graceMs: number): Promise<void> {
  // Its callback does not wait for the streams, because Node.js has already marked the sessions as closed.
  grpc.tryShutdown(() => {});
  const expired = Promise.withResolvers<void>();
  const timer = setTimeout(expired.resolve, graceMs);
  await Promise.race([closed, expired.promise]);
  clearTimeout(timer);
}

/**
 * Closes a connection that has had no accepted call for the timeout. A rejected client could otherwise leave it
 * half-open and hold a connection slot forever.
 */
class IdleGuard {
  readonly socket: Socket;
  readonly #timeoutMs: number;
  isAuthenticated = false;
  #mayIdle = false;
  #calls = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, timeoutMs: number) {
    this.socket = socket;
    this.#timeoutMs = timeoutMs;
    this.#wait();
  }

  authenticated(mayIdle: boolean): void {
    this.isAuthenticated = true;
    this.#mayIdle = mayIdle;
  }

  track(call: Call): void {
    if (this.#mayIdle) return;
    clearTimeout(this.#timer);
    this.#calls++;
    call.once('close', () => {
      if (--this.#calls === 0 && !this.#mayIdle) this.#wait();
    });
  }

  #wait(): void {
    this.#timer = setTimeout(() => this.socket.destroy(), this.#timeoutMs).unref();
  }
}

/**
 * Enlarges the server's flow-control window. grpc-js has that option only for clients, and the default of 64 KiB per
 * round trip limits throughput on high-latency links.
 */
function enlargeWindow(call: Call): void {
  const { session } = http2StreamOf(call);
  session?.settings({ initialWindowSize: WINDOW });
  session?.setLocalWindowSize(WINDOW);
}

/** Closes the connection if a call sends too much. grpc-js would otherwise buffer a message of the full frame size. */
function limitInput(call: Call, socket: Socket): void {
  let received = 0;
  http2StreamOf(call).on('data', ({ length }: Buffer) => {
    received += length;
    if (received > ANONYMOUS_CALL_BYTES) socket.destroy();
  });
}

function http2StreamOf(call: Call): ServerHttp2Stream {
  return (call as unknown as { call: { stream: ServerHttp2Stream } }).call.stream;
}

/**
 * Hint for EADDRNOTAVAIL. `hypersync certs` uses a node's advertised address as its listen address too, which fails
 * behind NAT.
 */
function unavailableAddressHint(port: number): string {
  return `This machine does not have that address. Behind NAT or a proxy, set bind_address and client_address to a local address such as 0.0.0.0:${port}, and put the public address in the peers list of the other nodes.`;
}

async function bind(server: NetServer, address: { readonly host: string; readonly port: number }): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const message = `The node cannot listen on ${formatAddress(address)}: ${cause.message}.`;
      const advice = cause.code === 'EADDRNOTAVAIL' ? { hint: unavailableAddressHint(address.port) } : {};
      reject(new HyperSyncError(codes.invalidAddress, message, { cause, ...advice }));
    });
    server.listen(address, resolve);
  });
}
