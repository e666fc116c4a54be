import { constants } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { AuditLog, Node } from '@hypersync/host';
import { formatAddress, loopbackHost, parseAddress, Refusals, tlsOptions } from '@hypersync/network';
import type { ClientService, ClientServiceOptions, Credentials } from '@hypersync/network';
import { type ClientIdentity, DEFAULT_POLICY } from '@hypersync/access';
import { Accounts, ClientAuthenticator, failCall, guardOf, listen, type Method } from '@hypersync/network/server';
import { authenticateMethod } from './authenticate.ts';
import { Backend } from './backend.ts';
import { clusterService } from './cluster.ts';
import { ELECTION, LOCK } from './concurrency.ts';
import { etcdError } from './errors.ts';
import { Exchange, type ExchangeDeps } from './exchange.ts';
import { KV } from './kv.ts';
import { LEASE } from './lease.ts';
import type { Handler } from './methods.ts';
import { CallMetrics } from './metrics.ts';
import { OpenCalls } from './open-calls.ts';
import { watchService } from './watch-stream.ts';

export interface EtcdApiOptions extends Omit<ClientServiceOptions, 'handler'> {
  readonly node: Node;
  /** Determines the cluster ID in response headers. */
  readonly clusterName?: string;
  /** The `host:port` at which members reach this node. `MemberList` names its host if `listen` has a wildcard. */
  readonly peerAddress?: string;
  /** Records compactions. */
  readonly audit?: AuditLog | null;
  /** The interval of a watch's progress notifications, in ms. @default 5000 */
  readonly progressMs?: number;
}

export interface EtcdApi extends Omit<ClientService, 'clients'> {
  /** Returns why the cluster's mechanism or feature version rules out the API, or null if they do not. */
  unsupported(): HyperSyncError | null;
  /** Returns the counts of calls in the Prometheus text format. */
  metrics(): string;
}

/** The methods whose calls may stay open for as long as the client likes. */
const LASTING = /\/(Watch|LeaseKeepAlive|Observe|Lock|Campaign)$/;

/** etcdctl 3.4 has no TLS 1.3. Of TLS 1.2, only the ciphers that HTTP/2 permits are offered, without renegotiation. */
function etcdTlsOptions(credentials: Credentials): SecureContextOptions {
  return {
    ...tlsOptions(credentials),
    minVersion: 'TLSv1.2',
    ciphers: 'ECDHE+AESGCM:ECDHE+CHACHA20',
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/**
 * Opens a listener for etcd's v3 API, with the authentication, access policy and limits of the client service.
 * @throws HS-2201 if it cannot listen, HS-2202 for invalid credentials.
 * @throws HS-2203 for plaintext without `insecure` or on a non-loopback address.
 */
export async function openEtcdApi(options: EtcdApiOptions): Promise<EtcdApi> {
  const { node, credentials, clusterName = '', audit = null, progressMs = 5000 } = options;
  if (credentials === undefined && options.insecure !== true)
    throw new HyperSyncError(
      codes.plaintextRejected,
      'No TLS credentials were given, and plaintext was not enabled with `insecure`.',
    );
  const tls = credentials === undefined ? null : etcdTlsOptions(credentials);
  const access = new ClientAuthenticator(options.tokens, options.roster);
  const refusals = new Refusals();
  const calls = new OpenCalls(node);
  const backend = new Backend(node, clusterName, audit);
  const metrics = new CallMetrics();
  const url = (): string => urlOf(listener.address, options);
  const handlers = { ...KV, ...watchService(progressMs), ...LEASE, ...LOCK, ...ELECTION, ...clusterService(url) };
  const methodOf = authenticated(options, { backend, access, refusals, calls, metrics });
  const listener = await listen({
    address: options.listen,
    tls,
    certificateNeeded: false,
    // Above the limit of a request, so that one that is a little too large gets etcd's error.
    frameBytes: LIMITS.requestBytes,
    connections: LIMITS.connections,
    streams: LIMITS.clientRequests,
    keepalive: true,
    keepsIdle: true,
    refused: (reason, from) => refusals.add(codes.handshakeFailed, reason, from),
    ...authenticateMethod(access, refusals, metrics),
    otherMethods: Object.entries(handlers).map(([path, handler]) => methodOf(path, handler)),
  }).catch(async (thrown: unknown) => {
    await calls.close(0);
    throw thrown;
  });
  return {
    address: listener.address,
    reload: (next) => listener.reload(etcdTlsOptions(next)),
    changeTokens(next) {
      access.tokens = next;
      calls.endRevoked();
    },
    refusals: () => refusals.counts,
    unsupported: () => backend.unsupported,
    metrics: () => metrics.text(),
    async close({ drainMs = 1000 } = {}) {
      const until = performance.now() + drainMs;
      await calls.close(drainMs);
      await listener.close(until - performance.now());
    },
  };
}

interface ListenerState {
  readonly backend: Backend;
  readonly metrics: CallMetrics;
  readonly access: ClientAuthenticator;
  readonly refusals: Refusals;
  readonly calls: OpenCalls;
}

/** Returns a function that turns a handler into a method for authenticated clients. */
function authenticated(
  { policy = DEFAULT_POLICY, limits, time }: EtcdApiOptions,
  { backend, access, refusals, calls, metrics }: ListenerState,
): (path: string, handler: Handler) => Method {
  const accounts = new Accounts(limits, time);
  return (path, handler) => {
    const [counts, isLasting] = [metrics.add(path), LASTING.test(path)];
    const accept: Method['accept'] = (call, socket) => {
      const token = String(call.metadata.get('token')[0] ?? call.metadata.get('authorization')[0] ?? '');
      const refused: ExchangeDeps['refused'] = (code, what) => refusals.add(code, what, socket.remoteAddress);
      let client: ClientIdentity;
      try {
        client = access.identify(token, socket);
      } catch (thrown) {
        refused(codes.clientUnauthenticated, errorFrom(thrown).message);
        const { code, message } = etcdError(token === '' ? 'userEmpty' : 'invalidToken');
        counts.begin();
        counts.end(code);
        failCall(call, code, message);
        return false;
      }
      const guard = guardOf(policy, client, socket, refusals);
      const account = accounts.of(client.name);
      const exchange = new Exchange(call, {
        account,
        counts,
        backend,
        client,
        guard,
        socket,
        refused,
        closed: calls.remove,
      });
      const isStillValid = (): boolean => access.isStillValid(client, token, socket);
      try {
        calls.add(exchange, { isStillValid, isLasting });
        handler(exchange);
      } catch (thrown) {
        exchange.fail(thrown);
      }
      return true;
    };
    return { path, accept };
  };
}

function urlOf(address: string, { credentials, peerAddress }: EtcdApiOptions): string {
  const bound = parseAddress(address);
  const isWildcard = bound.host === '0.0.0.0' || bound.host === '::';
  const reachable = peerAddress === undefined ? loopbackHost() : parseAddress(peerAddress).host;
  const scheme = credentials === undefined ? 'http' : 'https';
  return `${scheme}://${formatAddress({ ...bound, host: isWildcard ? reachable : bound.host })}`;
}
