import { constants } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { status } from '@grpc/grpc-js';
import { codes, HyperSyncError } from '@hypersync/base';
import type { AuditLog, Node } from '@hypersync/host';
import { Refusals, tlsOptions } from '@hypersync/network';
import type { ClientService, ClientServiceOptions, Credentials } from '@hypersync/network';
import { ClientAuthenticator, ClientMemory, NO_RESUMPTION } from '@hypersync/network/server';
import { anonymous, authenticated } from './admission.ts';
import { AUTHENTICATE, authenticateMethod } from './authenticate.ts';
import { Backend } from './backend.ts';
import type { Call, Method } from './call.ts';
import { advertisedAddressOf, isCertifiedFor, type AddressSources } from './cluster/advertised-address.ts';
import { MemberDirectory } from './cluster/member-directory.ts';
import { clusterService } from './cluster/service.ts';
import { ELECTION, LOCK } from './concurrency.ts';
import { GrpcHealth } from './grpc-health.ts';
import { httpHandler } from './http/handler.ts';
import { Probes } from './http/probes.ts';
import { KV } from './kv.ts';
import { LEASE } from './lease.ts';
import type { Service } from './methods.ts';
import { CallMetrics } from './metrics.ts';
import { OpenCalls } from './open-calls.ts';
import { resolveSettings, type ListenerSettings } from './settings.ts';
import { listen } from './transport/listener.ts';
import { snapshotService } from './snapshot/service.ts';
import { watchService } from './watch-stream.ts';

/** The options of {@link openEtcdApi}. */
export interface EtcdApiOptions
  extends Omit<ClientServiceOptions, 'handler'>, Omit<AddressSources, 'credentials'>, Partial<ListenerSettings> {
  readonly node: Node;
  /** The name from which the cluster ID in response headers is derived, unless the cluster has a random ID. */
  readonly clusterName?: string;
  /** The file that keeps the other members' addresses across restarts. */
  readonly membersFile?: string;
  /** The file that keeps the reported term from falling at a restart. */
  readonly termFile?: string;
  /** Records compactions and snapshots. */
  readonly audit?: AuditLog | null;
  /** Where a snapshot is sorted. @default The system's temporary directory */
  readonly spoolDirectory?: string | null;
}

/** A running listener for etcd's API. */
export interface EtcdApi extends Omit<ClientService, 'clients'> {
  /** The `host:port` that `MemberList` reports for this node. */
  readonly advertisedAddress: string;
  /** False if the node has a certificate that does not name the advertised host. */
  readonly isAdvertisedHostCertified: boolean;
  /** The limit on connections, which the limit on open files may have lowered. */
  readonly maxConnections: number;
  /** Returns why the cluster's mechanism or feature version rules out the API, or null if the API is available. */
  unsupported(): HyperSyncError | null;
  /** Returns the counts of calls in the Prometheus text format. */
  metrics(): string;
}

/** How long the calls in progress may take at a stop. It allows for a call that has to wait for an election. */
const DRAIN_MS = 5000;
/** How long clients then have to read what is left and disconnect. */
const DISCONNECT_MS = 1000;

/**
 * Returns the TLS options. TLS 1.2 is allowed because etcdctl 3.4 has no TLS 1.3, but only with the ciphers that HTTP/2
 * permits and without renegotiation.
 */
function etcdTlsOptions(credentials: Credentials): SecureContextOptions {
  return {
    ...tlsOptions(credentials),
    minVersion: 'TLSv1.2',
    ciphers: 'ECDHE+AESGCM:ECDHE+CHACHA20',
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION | NO_RESUMPTION,
  };
}

/** Returns the listener's TLS options, or null for plaintext. */
function tlsOf({ credentials, insecure }: EtcdApiOptions): SecureContextOptions | null {
  if (credentials !== undefined) return etcdTlsOptions(credentials);
  if (insecure === true) return null;
  throw new HyperSyncError(
    codes.plaintextRejected,
    'No TLS credentials were given, and plaintext was not enabled with `insecure`.',
  );
}

/** Returns the methods that read or change the store. */
function storeServices(options: EtcdApiOptions, { progressMs }: ListenerSettings, plan: MemoryPlan): Service {
  return {
    ...KV,
    ...watchService(progressMs),
    ...LEASE,
    ...LOCK,
    ...ELECTION,
    ...snapshotService(options, plan.snapshotSortBytes),
  };
}

/**
 * Opens a listener for etcd's v3 API, with the authentication, access policy and limits of the client service.
 * @throws HS-2201 if it cannot listen, HS-2202 for invalid credentials.
 * @throws HS-2203 for plaintext without `insecure` or on a non-loopback address.
 */
export async function openEtcdApi(options: EtcdApiOptions): Promise<EtcdApi> {
  const { node, credentials, peerAddress, clusterName = '', audit = null } = options;
  const { memory = new ClientMemory(node.plan) } = options;
  const plan = memory.plan;
  const settings = resolveSettings(options, plan);
  const tls = tlsOf(options);
  const access = new ClientAuthenticator(options.tokens, options.roster, options.check);
  const refusals = new Refusals();
  const calls = new OpenCalls(node);
  const backend = new Backend(node, clusterName, audit, options.termFile);
  const metrics = new CallMetrics();
  const directory = new MemberDirectory(node, options.membersFile);
  const requiresCredentials = (): boolean => tls !== null || access.tokens !== null;
  const cluster = clusterService({ directory, hasTls: tls !== null, peerAddress, requiresCredentials });
  const handlers = { ...storeServices(options, settings, plan), ...cluster };
  const health = new GrpcHealth(() => node.isReady && node.store.isAvailable, Object.keys(handlers));
  const methodOf = authenticated(options, { backend, access, refusals, calls, metrics, settings, memory });
  const methods = new Map<string, Method>([
    [AUTHENTICATE, anonymous(memory, authenticateMethod(access, refusals, metrics))],
    ...health.methods.map(([path, method]) => [path, anonymous(memory, method)] as const),
    ...Object.entries(handlers).map(([path, handler]) => [path, methodOf(path, handler)] as const),
  ]);
  /** Authenticates and serves a call of any transport. */
  const serveCall = (path: string, call: Call): void => {
    const method = methods.get(path);
    if (method === undefined) call.fail(status.UNIMPLEMENTED, `The server does not implement the method ${path}`);
    else method(call);
  };
  const probes = new Probes(backend, directory);
  const listener = await listen({
    address: options.listen,
    tls,
    connections: settings.connections,
    streams: settings.streams,
    keepalive: { intervalMs: settings.keepaliveIntervalMs, timeoutMs: settings.keepaliveTimeoutMs },
    memory,
    clientOf: (socket) => access.nameOf(socket),
    refused: (reason, from) => refusals.add(codes.handshakeFailed, reason, from),
    serveCall,
    serveHttp: httpHandler({ probes, refusals, requiresCredentials, serveCall }, plan.gatheredJsonBytes),
  }).catch(async (thrown: unknown) => {
    directory[Symbol.dispose]();
    await calls.close(0);
    throw thrown;
  });
  const advertisedAddress = advertisedAddressOf(listener.address, options);
  directory.start(advertisedAddress);
  return {
    address: listener.address,
    advertisedAddress,
    isAdvertisedHostCertified: credentials === undefined || isCertifiedFor(advertisedAddress, credentials),
    maxConnections: settings.connections,
    reload: (next) => listener.reload(etcdTlsOptions(next)),
    changeTokens(next) {
      access.tokens = next;
      calls.endRevoked();
    },
    refusals: () => refusals.counts,
    unsupported: () => backend.unsupported,
    metrics: () => metrics.text(),
    async close({ drainMs = DRAIN_MS } = {}) {
      // Clients must get GOAWAY before any call ends, so that they make their next one at another member.
      const closed = listener.close(drainMs);
      health.close();
      await calls.close(drainMs);
      directory[Symbol.dispose]();
      await Promise.all([closed, listener.close(Math.min(drainMs, DISCONNECT_MS))]);
    },
  };
}
