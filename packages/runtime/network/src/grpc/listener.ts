import type { Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { Server, ServerCredentials, type ServerDuplexStream, type ServiceDefinition, type status } from '@grpc/grpc-js';
import { LIMITS } from '@hypersync/base';
import { sliceWrites } from '../memory/slice-writes.ts';
import { peerOf } from './connection-limiter.ts';
import { ServedConnection, watchSessions, type RawStream } from './served-connection.ts';
import { openSocketServer, type SocketServerOptions } from './socket-server.ts';

/** The server side of a gRPC call whose messages are not decoded. */
export type Call = ServerDuplexStream<Buffer, Buffer>;

/** A ping can wait behind a whole flow-control window of replies, which takes 17 s at 2 Mbit/s. */
const KEEPALIVE = { 'grpc.keepalive_time_ms': 10_000, 'grpc.keepalive_timeout_ms': 60_000 };

/** A gRPC method. Every method is served as a bidirectional stream, because all kinds are the same on the wire. */
export interface Method {
  readonly path: string;
  /**
   * Returns whether the call is accepted, or `anonymous` if it is accepted without authentication. An anonymous call
   * does not protect its connection from eviction. Destroying `socket`, the call's connection, ends the call
   * immediately.
   */
  readonly accept: (call: Call, socket: Socket) => boolean | 'anonymous';
}

/** A method that also uses the transport below its calls. */
export interface TransportMethod extends Pick<Method, 'path'> {
  readonly accept: (call: Call, socket: Socket, transport: CallTransport) => boolean | 'anonymous';
}

/** The HTTP/2 stream and the connection below a call. */
export interface CallTransport extends RawStream {
  /** Counts the connection as that of a client. Returns false if the client has no memory for it. */
  readonly admit: (client: string) => boolean;
}

/** Ends a call with an error status. */
export function failCall(call: Call, code: status, details: string): void {
  call.emit('error', { code, details });
}

/** A gRPC server that is listening. */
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
interface ListenOptions extends TransportMethod, Pick<SocketServerOptions, 'memory' | 'clientOf'> {
  readonly address: string;
  /** Null for plaintext, which is allowed on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** Whether to reject connections without a client certificate from the CA. */
  readonly certificateNeeded: boolean;
  /** Methods to serve besides the main one. */
  readonly otherMethods?: readonly TransportMethod[];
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
  const { refused, handshakeMs = LIMITS.handshakeMs } = options;
  const grpc = new Server({
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': options.frameBytes,
    'grpc.max_concurrent_streams': options.streams ?? 16,
    ...(options.keepalive === true ? KEEPALIVE : {}),
  });
  const connections = new Map<string, ServedConnection>();
  for (const { path, accept } of [options, ...(options.otherMethods ?? [])]) {
    const serve = (call: Call): void => {
      const connection = connections.get(call.getPeer());
      if (connection?.opening == null) return;
      if (options.memory !== undefined && options.tls !== null)
        sliceWrites(connection.opening.stream, options.memory.plan.writeSliceBytes);
      const admit = (client: string): boolean => server.admitAs(connection.socket, client);
      const accepted = accept(call, connection.socket, { ...connection.opening, admit });
      if (accepted === false) return;
      connection.track(call);
      if (accepted === 'anonymous') return connection.markAnonymous(path);
      if (connection.isAuthenticated) return;
      connection.markAuthenticated(options.keepsIdle === true, options.memory?.window);
      server.admit(connection.socket);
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
    connections.set(peer, new ServedConnection(socket, handshakeMs));
    socket.once('close', () => connections.delete(peer));
    injector.injectConnection(socket);
  };
  const server = await openSocketServer({ ...options, protocols: ['h2'], handshakeMs, open });
  const stopWatching = watchSessions((session) => connections.get(peerOf(session.socket))?.attach(session));
  return {
    address: server.address,
    reload: (next) => server.reload(next),
    async close(graceMs = 0) {
      // This sends GOAWAY on every connection. Its callback does not wait for the streams, because Node.js has already
      // marked the sessions as closed.
      if (graceMs > 0) grpc.tryShutdown(() => {});
      else grpc.forceShutdown();
      await server.close(graceMs);
      grpc.forceShutdown();
      stopWatching();
    },
  };
}
