import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { EventEmitter } from 'node:events';
import type { Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { onCertificateRefused } from '../tls/certificate-check.ts';
import { WINDOW } from './dialer.ts';

/** Maximum size of everything that a client sends in a call that needs no authentication, in bytes. */
const ANONYMOUS_CALL_BYTES = 4096;

const STREAM_CREATED = 'http2.server.stream.created';

/**
 * Reports each HTTP/2 server session of this process before its first stream is served. grpc-js does not expose its
 * sessions, but Node.js publishes their streams.
 * @returns A function that ends the reports.
 */
export function watchSessions(onSession: (session: Http2Session) => void): () => void {
  const known = new WeakSet<Http2Session>();
  const onStream = (message: unknown): void => {
    const { session } = (message as { readonly stream: ServerHttp2Stream }).stream;
    if (session === undefined || known.has(session)) return;
    known.add(session);
    onSession(session);
  };
  subscribe(STREAM_CREATED, onStream);
  return () => void unsubscribe(STREAM_CREATED, onStream);
}

/** The HTTP/2 stream below a call. */
export interface RawStream {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
}

/**
 * A connection to a gRPC listener. It is closed once it has had no accepted call for the timeout, because a rejected
 * client could otherwise leave it half-open and hold a connection slot forever.
 */
export class ServedConnection {
  readonly socket: Socket;
  /** The stream that grpc-js is turning into a call, which it does within the stream's event. */
  opening: RawStream | null = null;
  readonly #timeoutMs: number;
  /** The methods that have accepted a call without authentication. */
  readonly #anonymousPaths = new Set<string>();
  #session: Http2Session | null = null;
  #isAuthenticated = false;
  #mayIdle = false;
  #calls = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, timeoutMs: number) {
    this.socket = socket;
    this.#timeoutMs = timeoutMs;
    this.#startIdleTimer();
    onCertificateRefused(socket, () => (this.#session === null ? socket.destroy() : this.#session.close()));
    // The timer would keep a closed connection in memory.
    socket.once('close', () => clearTimeout(this.#timer));
  }

  get isAuthenticated(): boolean {
    return this.#isAuthenticated;
  }

  /** Takes a session with this connection's peer, unless it belongs to another server of the process. */
  attach(session: Http2Session): void {
    const { localAddress, localPort } = session.socket;
    if (localAddress !== this.socket.localAddress || localPort !== this.socket.localPort) return;
    this.#session = session;
    session.prependListener('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      this.opening = { stream, headers };
    });
    session.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      this.opening = null;
      this.#limitInput(stream, headers[':path'] ?? '');
    });
  }

  /** Limits the size of the calls of a method that needs no authentication. */
  markAnonymous(path: string): void {
    this.#anonymousPaths.add(path);
  }

  /**
   * Marks the client as authenticated, and enlarges the flow-control window. grpc-js has that option only for clients,
   * and the default of 64 KiB per round trip limits throughput on high-latency links.
   */
  markAuthenticated(mayIdle: boolean, streamWindow = WINDOW): void {
    this.#isAuthenticated = true;
    this.#mayIdle = mayIdle;
    if (this.#session === null || this.#session.destroyed) return;
    this.#session.settings({ initialWindowSize: streamWindow });
    this.#session.setLocalWindowSize(WINDOW);
  }

  /** Keeps the connection open during an accepted call. */
  track(call: EventEmitter): void {
    if (this.#mayIdle) return;
    clearTimeout(this.#timer);
    this.#calls++;
    call.once('close', () => {
      this.#calls--;
      if (this.#calls === 0 && !this.#mayIdle) this.#startIdleTimer();
    });
  }

  /** Closes the connection if an anonymous call sends too much, which grpc-js would buffer up to the frame size. */
  #limitInput(stream: ServerHttp2Stream, path: string): void {
    let received = 0;
    stream.on('data', ({ length }: Buffer) => {
      received += length;
      if (received > ANONYMOUS_CALL_BYTES && this.#anonymousPaths.has(path)) this.socket.destroy();
    });
  }

  #startIdleTimer(): void {
    if (this.socket.destroyed) return;
    this.#timer = setTimeout(() => this.socket.destroy(), this.#timeoutMs).unref();
  }
}
