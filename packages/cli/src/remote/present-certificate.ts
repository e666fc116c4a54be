import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { isHyperSyncError } from '@hypersync/base';

export type Handshake = { readonly socket: TLSSocket } | { readonly problem: string };

/** How a server that speaks only plain HTTP ends a handshake. */
const NO_TLS = /^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/;

/**
 * Tries TLS on the port of an `http:` URL, which the open API of a node with certificates accepts.
 *
 * @param limit Applies the caller's timeout to the handshake.
 * @throws If nothing listens there, or the time is up.
 */
export function tryHandshake(
  url: URL,
  options: ConnectionOptions,
  limit: (handshake: Promise<Handshake>, socket: TLSSocket) => Promise<Handshake>,
): Promise<Handshake> {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const socket = connect({ ...options, host, port: Number(url.port || 80), ...(!isIP(host) && { servername: host }) });
  let isConnected = false;
  socket.once('connect', () => (isConnected = true));
  const handshake = once(socket, 'secureConnect').then(
    (): Handshake => ({ socket }),
    (error: NodeJS.ErrnoException): Handshake => {
      if (!isConnected || isHyperSyncError(error) || error.code === 'ABORT_ERR') throw error;
      return { problem: NO_TLS.test(error.code ?? '') ? 'it does not accept TLS' : `TLS failed: ${error.message}` };
    },
  );
  return limit(handshake, socket);
}
