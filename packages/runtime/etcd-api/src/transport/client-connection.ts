import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { closeAfterResponse, onCertificateRefused, WINDOW } from '@hypersync/network/server';
import type { Connection } from '../call.ts';

/** The smallest input that counts as an upload. Less than this does not delay a client's own ping. */
const LARGE_INPUT_BYTES = 1024;
const RECEIPT_INTERVAL_MS = 1000;
/**
 * The output between two checks that counts as a sign of life. So much output would soon fill the buffers toward a
 * client that is gone.
 */
const LARGE_OUTPUT_BYTES = 256 * 1024;

/** When a silent connection is pinged and closed. */
export interface Keepalive {
  /** How long a connection may be silent before it is pinged. */
  readonly intervalMs: number;
  /** How long it may stay silent after that before it is closed. */
  readonly timeoutMs: number;
}

/** The settings of a connection, and what it needs from the listener. */
export interface ConnectionDeps {
  /** How long an unauthenticated connection may be idle. */
  readonly handshakeMs: number;
  readonly keepalive: Keepalive;
  /** The HTTP/2 window once the client has authenticated. */
  readonly window: number;
  /** Returns the client that the connection identifies without any call, by its certificate for example, or null. */
  readonly clientOf: (socket: Socket) => string | null;
  /** Exempts the connection from eviction. Returns false if the client has no memory for it. */
  readonly admit: (socket: Socket, client: string) => boolean;
}

/** A connection after its TLS handshake. It is closed if it does not authenticate in time, or if its client is gone. */
export class ClientConnection implements Connection {
  readonly socket: Socket;
  readonly #deps: ConnectionDeps;
  #session: ServerHttp2Session | null = null;
  #isAuthenticated = false;
  #anonymousCalls = 0;
  #nextReceiptAt = 0;
  #idleTimer: NodeJS.Timeout | undefined;
  #keepaliveTimer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, deps: ConnectionDeps) {
    this.socket = socket;
    this.#deps = deps;
    this.#awaitAuthentication();
    onCertificateRefused(socket, () => (this.isHttp2 ? this.goAway() : closeAfterResponse(socket)));
    socket.on('error', () => {}); // 'close' follows.
    socket.once('close', () => {
      clearTimeout(this.#idleTimer);
      clearTimeout(this.#keepaliveTimer);
    });
  }

  /** Notes that the connection speaks HTTP/2, and starts to ping it. */
  attach(session: ServerHttp2Session): void {
    this.#session = session;
    if (this.#isAuthenticated) this.#enlargeWindow();
    this.#watchSilence(session);
  }

  markAuthenticated(client: string): boolean {
    if (this.#isAuthenticated) return true;
    if (!this.#deps.admit(this.socket, client)) return false;
    this.#isAuthenticated = true;
    clearTimeout(this.#idleTimer);
    this.#enlargeWindow();
    return true;
  }

  keepOpen(): () => void {
    clearTimeout(this.#idleTimer);
    this.#anonymousCalls++;
    return () => {
      if (--this.#anonymousCalls === 0) this.#awaitAuthentication();
    };
  }

  /**
   * Pings a client while it uploads. The client's own ping waits behind its request, and Go's client closes a
   * connection that stays silent.
   */
  noteInput(bytes: number): void {
    if (bytes < LARGE_INPUT_BYTES || this.#session === null || this.#session.destroyed) return;
    const now = performance.now();
    if (now < this.#nextReceiptAt) return;
    this.#nextReceiptAt = now + RECEIPT_INTERVAL_MS;
    this.#session.ping(() => {});
  }

  /** Lets the calls in progress finish, and then closes an HTTP/2 connection. */
  goAway(): void {
    this.#session?.close();
  }

  get isHttp2(): boolean {
    return this.#session !== null;
  }

  #awaitAuthentication(): void {
    const { socket } = this;
    if (this.#isAuthenticated || socket.destroyed) return;
    this.#idleTimer = setTimeout(() => {
      const client = this.#deps.clientOf(socket);
      if (client === null || !this.markAuthenticated(client)) socket.destroy();
    }, this.#deps.handshakeMs).unref();
  }

  /**
   * Enlarges the flow-control windows. HTTP/2's default of 64 KiB per round trip limits the throughput on links with a
   * high latency.
   */
  #enlargeWindow(): void {
    if (this.#session === null || this.#session.destroyed) return;
    this.#session.settings({ initialWindowSize: this.#deps.window });
    // The connection's window can be large, because Node.js replenishes it at once. Only the windows of the streams
    // bound memory.
    this.#session.setLocalWindowSize(WINDOW);
  }

  /**
   * Pings a silent client, and closes the connection if it stays silent. Any input counts as an answer. So does the
   * progress of a long response, because the ping may be queued behind it.
   */
  #watchSilence(session: ServerHttp2Session): void {
    const { socket } = this;
    const { intervalMs, timeoutMs } = this.#deps.keepalive;
    const { bytesRead, bytesWritten } = socket;
    const afterSilence = (ms: number, act: () => void): void => {
      const check = (): void => {
        if (session.destroyed) return;
        const isDownloading = socket.bytesWritten - bytesWritten >= LARGE_OUTPUT_BYTES;
        if (socket.bytesRead === bytesRead && !isDownloading) act();
        else this.#watchSilence(session);
      };
      // Timers run before input is read, so after a busy period the answer may already be waiting. The check runs after
      // the next read.
      this.#keepaliveTimer = setTimeout(() => setImmediate(check), ms).unref();
    };
    afterSilence(intervalMs, () => {
      session.ping(() => {});
      afterSilence(timeoutMs, () => socket.destroy());
    });
  }
}
