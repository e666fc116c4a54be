import type { ServerHttp2Stream } from 'node:http2';
import { createServer, type AddressInfo, type Server as NetServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type SecureContextOptions, TLSSocket } from 'node:tls';
import { Server, ServerCredentials, type ServerDuplexStream, type ServiceDefinition } from '@grpc/grpc-js';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { formatAddress, listenAddress } from '../primitives/address.ts';
import { WINDOW } from './dialer.ts';
import { peerOf, Places } from './connection-limiter.ts';

export type Call = ServerDuplexStream<Buffer, Buffer>;

const KEEPALIVE = { 'grpc.keepalive_time_ms': 10_000, 'grpc.keepalive_timeout_ms': 10_000 };

export interface GrpcListener {
  /** `host:port` that was bound; useful after port 0. */
  readonly address: string;
  /** For connections from now on; those that are open stay. */
  reload(tls: SecureContextOptions): void;
  close(): Promise<void>;
}

/** The one method of a service of ours: a stream each way, of messages that are encoded already. */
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

/**
 * gRPC behind a socket server of our own: TLS 1.3 only, bounded in connections and in the time that one may take to say who
 * it is, and with certificates that change while it runs. Throws HS-2201, and HS-2203 for plain text beyond loopback.
 */
export async function listen(options: {
  readonly address: string;
  /** Null: plain text, on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** Whether a connection without a certificate of the authority is refused. */
  readonly certificateNeeded: boolean;
  readonly path: string;
  /** Bytes of one gRPC message. */
  readonly frameBytes: number;
  /** Open at once. */
  readonly connections: number;
  /** Asks silent connections for a sign of life, and ends those that give none; for services without heartbeats of their own. */
  readonly keepalive?: true;
  /** How long one may take to say who it is, and be open without a call that was let in, milliseconds; default `LIMITS.handshakeMs`. */
  readonly handshakeMs?: number;
  /** Whether the call is let in. `socket` is the connection's own: destroying it ends the call whatever is under way. */
  readonly accept: (call: Call, socket: Socket) => boolean;
  /** A connection from that address ended before a call could be made. */
  readonly refused: (reason: string, from: string | undefined) => void;
}): Promise<GrpcListener> {
  const { tls, refused, handshakeMs = LIMITS.handshakeMs } = options;
  const wanted = listenAddress(options.address, tls !== null);
  const grpc = new Server({
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': options.frameBytes,
    'grpc.max_concurrent_streams': 16,
    ...(options.keepalive === true ? KEEPALIVE : {}),
  });
  const guests = new Map<string, Guest>();
  const accept = (call: Call): void => {
    const guest = guests.get(call.getPeer());
    if (guest === undefined) return;
    widen(call);
    if (!options.accept(call, guest.socket)) return;
    places.admit(guest.socket);
    guest.stay(call);
  };
  grpc.addService({ stream: streamMethod(options.path) }, { stream: accept });
  const injector = grpc.createConnectionInjector(ServerCredentials.createInsecure());
  const open = (socket: Socket): void => {
    const peer = peerOf(socket);
    if (guests.has(peer)) {
      // To another address of this machine. Calls of the one would have the certificate of the other.
      refused('a second connection from the same address and port', socket.remoteAddress);
      return void socket.destroy();
    }
    if (socket instanceof TLSSocket && socket.authorized) places.admit(socket);
    guests.set(peer, new Guest(socket, handshakeMs));
    socket.once('close', () => guests.delete(peer));
    socket.setNoDelay(true);
    injector.injectConnection(socket);
  };
  const handshake = { ALPNProtocols: ['h2'], requestCert: true, rejectUnauthorized: options.certificateNeeded };
  const server =
    tls === null ? createServer(open) : createTlsServer({ ...tls, ...handshake, handshakeTimeout: handshakeMs }, open);
  const places = new Places(server, options.connections, refused);
  await bind(server, wanted);
  return {
    address: formatAddress({ host: wanted.host, port: (server.address() as AddressInfo).port }),
    reload: (next) => 'setSecureContext' in server && server.setSecureContext(next),
    async close() {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      grpc.forceShutdown();
      places.clear();
      await closed;
    },
  };
}

/** A connection. It takes one of few places, for nothing unless a call on it was let in; refused ones may be left half open for ever. */
class Guest {
  readonly socket: Socket;
  readonly #patienceMs: number;
  #calls = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, patienceMs: number) {
    this.socket = socket;
    this.#patienceMs = patienceMs;
    this.#wait();
  }

  stay(call: Call): void {
    clearTimeout(this.#timer);
    this.#calls++;
    call.once('close', () => {
      if (--this.#calls === 0) this.#wait();
    });
  }

  #wait(): void {
    this.#timer = setTimeout(() => this.socket.destroy(), this.#patienceMs).unref();
  }
}

/** grpc-js has an option for what a client takes in unseen, and none for a server: 64 KiB a round trip are little on a long way. */
function widen(call: Call): void {
  const { call: inner } = call as unknown as { call: { stream: ServerHttp2Stream } };
  const { session } = inner.stream;
  session?.settings({ initialWindowSize: WINDOW });
  session?.setLocalWindowSize(WINDOW);
}

/** What `hypersync certs` is told is where a node is reached, and it takes that for where it listens, too. */
function notOfThisMachine(port: number): string {
  return `This machine has no such address. Behind NAT or a proxy, listen on one that it has, such as 0.0.0.0:${port} (bind_address, client_address); the address at which it is reached belongs in the peers of the others.`;
}

async function bind(server: NetServer, address: { readonly host: string; readonly port: number }): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const message = `${formatAddress(address)} cannot be listened on: ${cause.message}.`;
      const advice = cause.code === 'EADDRNOTAVAIL' ? { hint: notOfThisMachine(address.port) } : {};
      reject(new HyperSyncError(codes.invalidAddress, message, { cause, ...advice }));
    });
    server.listen(address, resolve);
  });
}
