import { createSecureContext, type PeerCertificate, type SecureContextOptions } from 'node:tls';
import { ChannelCredentials, Client, connectivityState, Metadata, type ClientDuplexStream } from '@grpc/grpc-js';
import { demandLoopback, formatAddress, parseAddress } from '../primitives/address.ts';

export interface Dialled {
  /** `host:port`, as it was asked for. */
  readonly address: string;
  readonly stream: ClientDuplexStream<Buffer, Buffer>;
  /** Ends the connection, whatever is under way. */
  readonly close: () => void;
}

/** What a connection may take in before its reader has seen it: enough for a long way at full speed. */
export const WINDOW = 4 * 1024 * 1024;

const KEEPALIVE = { 'grpc.keepalive_time_ms': 2000, 'grpc.keepalive_timeout_ms': 3000 };

/**
 * A connection of its own with one stream on it; nothing is shared, retried or cached, so the next one begins anew: with the
 * certificates and the address of that moment. What goes wrong later is told by the stream. Throws HS-2201, and HS-2203 for
 * plain text beyond loopback.
 */
export function dial(options: {
  readonly address: string;
  /** Null: plain text, on loopback only. */
  readonly tls: SecureContextOptions | null;
  /** Why the other side is not who it should be, by its certificate; undefined if it is. */
  readonly mismatch: (certificate: PeerCertificate) => Error | undefined;
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** Bytes of one gRPC message. */
  readonly frameBytes: number;
  /** Notices within five seconds that the other side does not run any more, though its machine does; for services without heartbeats. */
  readonly keepalive?: true;
}): Dialled {
  const address = parseAddress(options.address);
  if (options.tls === null) demandLoopback(address);
  const credentials =
    options.tls === null
      ? ChannelCredentials.createInsecure()
      : ChannelCredentials.createFromSecureContext(createSecureContext(options.tls), {
          checkServerIdentity: (_host, certificate) => options.mismatch(certificate),
        });
  const client = new Client(`dns:${formatAddress(address)}`, credentials, {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.service_config_disable_resolution': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_retries': 0,
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': options.frameBytes,
    'grpc-node.flow_control_window': WINDOW,
    // The name that is asked for in the handshake may be no address (RFC 6066); `mismatch` looks at the certificate itself.
    'grpc.ssl_target_name_override': 'hypersync',
    ...(options.keepalive === true ? KEEPALIVE : {}),
  });
  const connecting = new AbortController();
  connectUntil(client, connecting.signal);
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(options.metadata)) metadata.set(key, value);
  const same = (bytes: Buffer): Buffer => bytes;
  const stream = client.makeBidiStreamRequest(options.path, same, same, metadata);
  stream.on('error', () => {}); // the same is told as status
  return {
    address: options.address,
    stream,
    close() {
      const state = client.getChannel().getConnectivityState(false);
      stream.cancel();
      client.close();
      if (state !== connectivityState.READY && state !== connectivityState.SHUTDOWN) connecting.abort();
    },
  };
}

interface SubchannelPool {
  getOrCreateSubchannel(target: unknown, address: object, ...rest: unknown[]): unknown;
}

/**
 * grpc-js never gives up a socket that is still connecting: towards a host that is gone it keeps the process alive for two minutes, towards a
 * frozen one for ever. It has no option for that, but hands its addresses to `net.connect` as they are, and the pool is this client's own.
 */
function connectUntil(client: Client, signal: AbortSignal): void {
  const channel = client.getChannel() as unknown as { internalChannel: { subchannelPool: SubchannelPool } };
  const pool = channel.internalChannel.subchannelPool;
  const create = pool.getOrCreateSubchannel.bind(pool);
  pool.getOrCreateSubchannel = (target, address, ...rest) => {
    const abortable = {
      ...address,
      // grpc-js also dials once more after it was closed, and Node connects in spite of a signal that came before.
      get signal() {
        signal.throwIfAborted();
        return signal;
      },
    };
    return create(target, abortable, ...rest);
  };
}

/** Why a stream ended, out of what grpc-js wraps around it. */
export function plainReason(details: string): string {
  return /Last error: (?:Error: )?(.*?)\.? Resolution note:/.exec(details)?.[1] ?? details;
}
