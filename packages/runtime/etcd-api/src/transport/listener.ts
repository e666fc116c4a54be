/**
 * @file Listens on the etcd address for gRPC over HTTP/2 and for other HTTP requests. gRPC is served directly from
 * `node:http2`, because grpc-js can neither send a message in pieces nor allow a client to cancel many calls.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { Http2ServerRequest, Http2ServerResponse, performServerHandshake } from 'node:http2';
import type { IncomingHttpHeaders, ServerHttp2Stream, ServerOptions } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket, type SecureContextOptions } from 'node:tls';
import { LIMITS } from '@hypersync/base';
import { openSocketServer, sliceWrites, type ClientMemory, type SocketServerOptions } from '@hypersync/network/server';
import type { Call, Connection } from '../call.ts';
import { ClientConnection, type ConnectionDeps } from './client-connection.ts';
import { GrpcCall } from './grpc-call.ts';
import { findViolation } from './grpc-headers.ts';

/** Serves a request that is not gRPC, in HTTP/1.1 or HTTP/2. It does not throw. */
export type HttpHandler = (
  request: IncomingMessage | Http2ServerRequest,
  response: ServerResponse | Http2ServerResponse,
  connection: Connection,
) => void;

export interface ListenerOptions
  extends
    Pick<SocketServerOptions, 'address' | 'tls' | 'connections' | 'refused'>,
    Pick<ConnectionDeps, 'keepalive' | 'clientOf'> {
  readonly memory: ClientMemory;
  /** Maximum number of concurrent calls on one connection. */
  readonly streams: number;
  /** Timeout in ms for the TLS handshake, and for an idle unauthenticated connection. @default LIMITS.handshakeMs */
  readonly handshakeMs?: number;
  /** Serves a gRPC call. It does not throw. */
  readonly serveCall: (path: string, call: Call) => void;
  readonly serveHttp: HttpHandler;
}

export interface Listener {
  /** The bound `host:port`. */
  readonly address: string;
  /** Replaces the certificates for new connections. */
  reload(tls: SecureContextOptions): void;
  /**
   * Tells clients to leave, and closes their connections after at most `graceMs`. A second call can shorten the wait.
   */
  close(graceMs: number): Promise<void>;
}

/** The start of HTTP/2's connection preface, with which no HTTP/1.1 request starts. */
const PREFACE = Buffer.from('PRI ');

/**
 * The stream resets that a client may send at once, and per second. The limit is high because Go's `KeepAliveOnce`
 * cancels a stream for each lease renewal. The client's quota bounds the work that cancelled calls leave behind.
 */
const STREAM_RESETS = 1_000_000;

/**
 * The most unanswered pings. A client is pinged every second during an upload, and its answers wait behind the upload.
 */
const OUTSTANDING_PINGS = 300;

/**
 * The interval of TCP's keepalive probes. They find a host that is gone, and the host's kernel answers them even while
 * the client is busy.
 */
const TCP_KEEPALIVE_MS = 30_000;

/** HTTP/1.1 can announce a close only in a response, so an idle connection gets this long to make a last request. */
const LAST_REQUEST_MS = 250;

/**
 * Starts to listen.
 * @throws HS-2201 if it cannot listen, HS-2203 for plaintext on a non-loopback address.
 */
export async function listen(options: ListenerOptions): Promise<Listener> {
  const { handshakeMs = LIMITS.handshakeMs } = options;
  const connections = new Map<Socket, ClientConnection>();
  /** The latest HTTP/1.1 response of each connection that has one in progress. */
  const busy = new Map<Socket, ServerResponse>();
  let isClosing = false;
  const closeIfIdle = (connection: ClientConnection): void => {
    setTimeout(() => {
      if (!connection.isHttp2 && !busy.has(connection.socket)) connection.socket.destroySoon();
    }, LAST_REQUEST_MS).unref();
  };
  const http1 = createServer((request, response) => {
    const { socket } = request;
    const connection = connections.get(socket);
    if (connection === undefined) return;
    busy.set(socket, response);
    if (isClosing) announceClose(response);
    response.once('close', () => {
      if (busy.get(socket) !== response) return;
      busy.delete(socket);
      if (isClosing) closeIfIdle(connection);
    });
    options.serveHttp(request, response, connection);
  });
  // As in etcd, an idle connection stays open. A connection that has not authenticated has its own timeout.
  http1.keepAliveTimeout = 0;
  const deps: ConnectionDeps = {
    ...options,
    handshakeMs,
    window: options.memory.window,
    admit: (socket, client) => server.admitAs(socket, client),
  };
  const open = (socket: Socket): void => {
    const connection = new ClientConnection(socket, deps);
    connections.set(socket, connection);
    socket.once('close', () => connections.delete(socket));
    socket.setKeepAlive(true, Math.min(options.keepalive.intervalMs, TCP_KEEPALIVE_MS));
    detectProtocol(socket, (isHttp2) => {
      if (isHttp2) {
        serveHttp2(connection, options);
        if (isClosing) connection.goAway();
        return;
      }

      if (socket instanceof TLSSocket) sliceWrites(socket, options.memory.plan.writeSliceBytes);
      http1.emit('connection', socket);
      socket.resume();
    });
  };
  const protocols = ['h2', 'http/1.1'];
  const server = await openSocketServer({ ...options, protocols, certificateNeeded: false, handshakeMs, open });
  return {
    address: server.address,
    reload: (tls) => server.reload(tls),
    close(graceMs) {
      isClosing = true;
      for (const response of busy.values()) announceClose(response);
      for (const connection of connections.values()) {
        if (connection.isHttp2) connection.goAway();
        else closeIfIdle(connection);
      }
      return server.close(graceMs);
    },
  };
}

function announceClose(response: ServerResponse): void {
  if (!response.headersSent) response.setHeader('connection', 'close');
}

/** Tells HTTP/2 from HTTP/1.1 by ALPN, or else by the first bytes, which it leaves to be read. */
function detectProtocol(socket: Socket, detected: (isHttp2: boolean) => void): void {
  if (socket instanceof TLSSocket && socket.alpnProtocol) return detected(socket.alpnProtocol === 'h2');
  let start = Buffer.alloc(0);
  const inspect = (chunk: Buffer): void => {
    start = Buffer.concat([start, chunk]);
    if (start.length < PREFACE.length) return;
    socket.off('data', inspect).pause().unshift(start);
    detected(PREFACE.equals(start.subarray(0, PREFACE.length)));
  };
  socket.on('data', inspect);
}

function serveHttp2(connection: ClientConnection, { streams, memory, serveCall, serveHttp }: ListenerOptions): void {
  const limits: ServerOptions = {
    settings: { maxConcurrentStreams: streams },
    maxOutstandingPings: OUTSTANDING_PINGS,
    streamResetBurst: STREAM_RESETS,
    streamResetRate: STREAM_RESETS,
    // Node.js would refuse new calls while the unread responses exceed this. The listener bounds them per client
    // instead.
    maxSessionMemory: Number.MAX_SAFE_INTEGER,
  };
  const { writeSliceBytes } = memory.plan;
  const session = performServerHandshake(connection.socket, limits);
  session.on('error', () => connection.socket.destroy());
  session.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, rawHeaders: string[]) => {
    if (headers['content-type']?.startsWith('application/grpc') === true) {
      const violation = findViolation(headers);
      const call = new GrpcCall(stream, headers, connection, writeSliceBytes);
      if (violation === null) serveCall(headers[':path'] ?? '', call);
      else call.refuse(violation);
    } else {
      sliceWrites(stream, writeSliceBytes);
      serveHttp(new Http2ServerRequest(stream, headers, {}, rawHeaders), new Http2ServerResponse(stream), connection);
    }
  });
  connection.attach(session);
}
