import { randomUUID, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, createServer, type SecureContextOptions } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import { systemCodeOf } from '@hypersync/base/system-error';
import { listenAddress, nodeNamedBy, parseAddress, tlsOptions, type Credentials } from '@hypersync/network';

export interface IdentifyOptions {
  readonly self: string;
  /** This node's peer address, at which the other members read its certificate in the meantime. */
  readonly listen: string;
  readonly addresses: readonly string[];
  readonly credentials: Credentials;
  readonly signal: AbortSignal;
  /** Reports why the member at an address has not been identified yet. It is called whenever the reason changes. */
  readonly waiting: (address: string, reason: string) => void;
}

interface Probe extends IdentifyOptions {
  readonly tls: SecureContextOptions;
  /** A random ALPN protocol that only this process offers, by which it recognizes its own listener. */
  readonly ownProtocol: string;
}

const RETRY_MS = 250;
const HANDSHAKE_TIMEOUT_MS = 5000;
const MAX_CONNECTIONS = 256;

/**
 * Reads the node ID at each address from a certificate that the cluster's CA has signed, and retries until all have
 * answered. The peer transport cannot open before that, so a listener that only completes handshakes takes its place.
 *
 * @returns The IDs by address, or null if `signal` aborts first.
 * @throws HS-2201 if the node cannot listen.
 */
export async function identifyPeers(options: IdentifyOptions): Promise<ReadonlyMap<string, string> | null> {
  const probe = { ...options, tls: tlsOptions(options.credentials), ownProtocol: randomUUID() };
  await using _ = await presentCertificate(probe);
  try {
    return new Map(await Promise.all(options.addresses.map(async (one) => [one, await identify(probe, one)] as const)));
  } catch (thrown) {
    if (options.signal.aborted) return null;
    throw thrown;
  }
}

async function presentCertificate({ listen, tls, ownProtocol }: Probe): Promise<AsyncDisposable> {
  const sockets = new Set<Socket>();
  const server = createServer(
    { ...tls, requestCert: true, ALPNProtocols: [ownProtocol, 'h2'], handshakeTimeout: HANDSHAKE_TIMEOUT_MS },
    (socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(),
  );
  server.maxConnections = MAX_CONNECTIONS;
  server.on('tlsClientError', (_, socket) => socket.destroy());
  server.on('connection', (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  try {
    await once(server.listen(listenAddress(listen, true)), 'listening');
  } catch (cause) {
    const code = systemCodeOf(cause);
    throw new HyperSyncError(codes.invalidAddress, `Cannot listen on ${listen}: ${code}.`, { cause });
  }
  return {
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy();
      await server[Symbol.asyncDispose]();
    },
  };
}

async function identify(probe: Probe, address: string): Promise<string> {
  let reported: string | null = null;
  for (;;) {
    const found = await handshake(probe, address);
    if ('id' in found) return found.id;
    if (found.problem !== reported && !probe.signal.aborted) probe.waiting(address, found.problem);
    reported = found.problem;
    await sleep(RETRY_MS, undefined, { signal: probe.signal });
  }
}

async function handshake(
  probe: Probe,
  address: string,
): Promise<{ readonly id: string } | { readonly problem: string }> {
  const { self, tls, ownProtocol, credentials } = probe;
  const { host, port } = parseAddress(address);
  const socket = connect({
    ...tls,
    host,
    port,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ALPNProtocols: [ownProtocol, 'h2'],
    // TLS still verifies the chain. The name cannot be checked, because this handshake is how the node learns it.
    checkServerIdentity: () => undefined,
  }).on('error', () => {});
  try {
    const signal = AbortSignal.any([probe.signal, AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS)]);
    await once(socket, 'secureConnect', { signal });
    if (socket.alpnProtocol === ownProtocol) return { id: self };
    const id = nodeNamedBy(
      socket.getPeerCertificate(),
      self,
      new X509Certificate(credentials.certificate).toLegacyObject(),
    );
    if (id !== null && id !== self) return { id };
    return { problem: 'its certificate does not name exactly one other node, so give its id in peers' };
  } catch (thrown) {
    const { name, message } = thrown as Error;
    return { problem: name === 'AbortError' ? 'it does not answer' : message };
  } finally {
    socket.destroy();
  }
}
