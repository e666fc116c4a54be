import type { Socket } from 'node:net';
import { createSecureContext, type PeerCertificate, type SecureContext, type SecureContextOptions } from 'node:tls';
import { ChannelCredentials, Client, connectivityState, Metadata, type ClientDuplexStream } from '@grpc/grpc-js';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { assertLoopback, dnsNameOf, formatAddress, parseAddress } from '../primitives/address.ts';

/** The counters of a TCP connection. */
export interface Traffic {
  readonly bytesRead: number;
  /** The bytes that were written, and for which the kernel has no room yet. */
  readonly bytesUnsent: number;
}

/** An outgoing connection with its one stream. */
export interface Dialled {
  /** The dialed `host:port`. */
  readonly address: string;
  readonly stream: ClientDuplexStream<Buffer, Buffer>;
  /** Returns the connection's TCP socket, or null before it is established. */
  readonly socket: () => Socket | null;
  readonly traffic: Traffic;
  /** Closes the connection immediately. */
  readonly close: () => void;
}

/** HTTP/2 flow-control window in bytes, large enough for full throughput on high-latency links. */
export const WINDOW = 4 * 1024 * 1024;

const KEEPALIVE = { 'grpc.keepalive_time_ms': 2000, 'grpc.keepalive_timeout_ms': MAX_TIMER_MS };

/**
 * Opens a dedicated connection with one stream. Nothing is shared or retried, so each dial uses the
 * current certificates and address. Later failures are reported on the stream.
 * @throws HS-2201 for an invalid address, HS-2203 for plaintext to a non-loopback address.
 */
export function dial(options: {
  readonly address: string;
  /** Null for plaintext, which is allowed on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** Checks the server's certificate. Returns an error if it is not the expected peer. */
  readonly mismatch: (certificate: PeerCertificate) => Error | undefined;
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** Maximum size of a gRPC message, in bytes. */
  readonly frameBytes: number;
  /** Sends a ping every two seconds, so that a live server is never silent. The caller watches `traffic` for that. */
  readonly keepalive?: true;
}): Dialled {
  const address = parseAddress(options.address);
  if (options.tls === null) assertLoopback(address);
  const credentials =
    options.tls === null
      ? ChannelCredentials.createInsecure()
      : ChannelCredentials.createFromSecureContext(contextFor(options.tls), {
          checkServerIdentity: (_host, certificate) => options.mismatch(certificate),
        });
  let socket: Socket | null = null;
  watchSocket(credentials, (opened) => (socket = opened));
  const client = new Client(`dns:${formatAddress(address)}`, credentials, {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.service_config_disable_resolution': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_retries': 0,
    // Even without retries, grpc-js confirms each write that fits into this buffer, and then sends one in each turn of
    // the event loop. That would defeat batching, and look like a slow link.
    'grpc.per_rpc_retry_buffer_size': 0,
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': options.frameBytes,
    'grpc-node.flow_control_window': WINDOW,
    // grpc-js always sends SNI, which must not be an IP address (RFC 6066). `mismatch` checks the certificate itself.
    'grpc.ssl_target_name_override': dnsNameOf(address.host) ?? 'hypersync',
    ...(options.keepalive === true ? KEEPALIVE : {}),
  });
  const connecting = new AbortController();
  connectUntil(client, connecting.signal);
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(options.metadata)) metadata.set(key, value);
  const same = (bytes: Buffer): Buffer => bytes;
  const stream = client.makeBidiStreamRequest(options.path, same, same, metadata);
  stream.on('error', () => {}); // The 'status' event reports the same failure.
  return {
    address: options.address,
    stream,
    socket: () => socket,
    traffic: trafficOf(() => socket),
    close() {
      const state = client.getChannel().getConnectivityState(false);
      stream.cancel();
      // grpc-js resolves an IP address in the turn after the dial, even if the channel has been closed. That would
      // revive the channel, which would then retry forever.
      if (state === connectivityState.READY) client.close();
      else setImmediate(() => client.close());
      if (state !== connectivityState.READY && state !== connectivityState.SHUTDOWN) connecting.abort();
    },
  };
}

/** Parsing the key and the certificates costs about as much as a handshake. New credentials are a new object. */
const contexts = new WeakMap<SecureContextOptions, SecureContext>();

function contextFor(tls: SecureContextOptions): SecureContext {
  const context = contexts.get(tls) ?? createSecureContext(tls);
  contexts.set(tls, context);
  return context;
}

/** HTTP/2 writes past a socket's stream, so only its handle knows the queue. */
type QueuedSocket = Socket & { readonly _handle?: { readonly writeQueueSize?: number } | null };

function trafficOf(socket: () => QueuedSocket | null): Traffic {
  return {
    get bytesRead() {
      return socket()?.bytesRead ?? 0;
    },
    get bytesUnsent() {
      return socket()?._handle?.writeQueueSize ?? 0;
    },
  };
}

/** Reports the sockets that are opened with these credentials. grpc-js exposes them only to their connector. */
function watchSocket(credentials: ChannelCredentials, onOpened: (socket: Socket) => void): void {
  const create = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = create(...args);
    const connect = connector.connect.bind(connector);
    connector.connect = async (tcp) => {
      const result = await connect(tcp);
      onOpened(tcp);
      return result;
    };
    return connector;
  };
}

interface SubchannelPool {
  getOrCreateSubchannel(target: unknown, address: object, ...rest: unknown[]): unknown;
}

/**
 * Makes the client's pending connection attempts abortable. grpc-js never abandons a socket that is still connecting,
 * which keeps the process alive for two minutes if the host is down and forever if it is frozen. It has no option for
 * this, but it passes its address objects unchanged to `net.connect`, and the subchannel pool is private to this
 * client.
 */
function connectUntil(client: Client, signal: AbortSignal): void {
  const channel = client.getChannel() as unknown as { internalChannel: { subchannelPool: SubchannelPool } };
  const pool = channel.internalChannel.subchannelPool;
  const create = pool.getOrCreateSubchannel.bind(pool);
  pool.getOrCreateSubchannel = (target, address, ...rest) => {
    const abortable = {
      ...address,
      // grpc-js dials once more after it is closed, and Node.js connects even if the signal has already aborted.
      get signal() {
        signal.throwIfAborted();
        return signal;
      },
    };
    return create(target, abortable, ...rest);
  };
}

/** Extracts the underlying reason from a grpc-js status text, which is the only place where grpc-js reports it. */
export function plainReason(details: string): string {
  return /Last error: (?:\w*Error: )?(.*?)\s*\.? Resolution note:/s.exec(details)?.[1] ?? details;
}
