import type { Server as HttpServer } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type SecureContextOptions, type Server, type TlsOptions } from 'node:tls';
import { paceConnections } from '@hypersync/network/server';

/** The first byte of a TLS handshake. No HTTP request starts with it. */
const HANDSHAKE_RECORD = 0x16;

/** TLS wraps a socket in another object, which has the same remote end. */
const remoteEnd = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress}:${remotePort}`;

/** Lets a plain HTTP server accept TLS on the same port, so that a caller can present a certificate. */
export class OptionalTls {
  readonly #tls: Server;
  /** The connections that the HTTP server has not received yet, and therefore cannot close. */
  readonly #pending = new Map<string, Socket>();

  /** Takes over the server's present `connection` listeners. Later ones see each connection before any handshake. */
  constructor(server: HttpServer, options: TlsOptions) {
    const listeners = server.listeners('connection');
    const serve = (socket: Socket): void => {
      this.#pending.delete(remoteEnd(socket));
      for (const listener of listeners) listener.call(server, socket);
    };
    this.#tls = createServer(options, serve);
    paceConnections(this.#tls);
    this.#tls.on('tlsClientError', (error, socket) => server.emit('tlsClientError', error, socket));
    server.removeAllListeners('connection').on('connection', (socket: Socket) => {
      this.#awaitFirstByte(socket, server.headersTimeout, (byte) => {
        if (byte === HANDSHAKE_RECORD) this.#tls.emit('connection', socket);
        else serve(socket);
      });
    });
  }

  setSecureContext(options: SecureContextOptions): void {
    this.#tls.setSecureContext(options);
  }

  /** Closes the connections that have sent nothing or are still in their handshake. */
  closePending(): void {
    for (const socket of this.#pending.values()) socket.destroy();
  }

  #awaitFirstByte(socket: Socket, timeoutMs: number, received: (byte: number) => void): void {
    const key = remoteEnd(socket);
    const timer = setTimeout(() => socket.destroy(), timeoutMs);
    this.#pending.set(key, socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      clearTimeout(timer);
      if (this.#pending.get(key) === socket) this.#pending.delete(key);
    });
    socket.once('readable', () => {
      clearTimeout(timer);
      const bytes = socket.read() as Buffer | null;
      if (bytes === null) return void socket.destroy();
      socket.unshift(bytes);
      received(bytes.readUInt8(0));
    });
  }
}
