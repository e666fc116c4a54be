import type { AddressInfo } from 'node:net';
import type { Server } from 'node:tls';
import { codes, HyperSyncError, systemClock, type Clock, type ErrorCode } from '@hypersync/base';
import { planForProcess } from '@hypersync/base/memory-plan';
import { Metrics, type AuditLog, type Host, type MetricsOptions, type Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import type { ClientToken, Refusal, Roster } from '@hypersync/network';
import { ClientMemory, memoryMetrics, type CertificateCheck } from '@hypersync/network/server';
import type { DecisionPoint } from '@hypersync/access';
import type { Selection, ApiContext, PersonalDataSource } from './call.ts';
import { Authenticator } from './auth.ts';
import { safeListenAddress } from './listen.ts';
import { createServer, secureContext, type ApiLogger, type ApiServer, type TlsPem } from './server.ts';
import { Streams } from './streams.ts';

/** The options of `openApi`. */
export interface ApiOptions {
  readonly host: Host;
  /** The catalog of tiers and mechanisms, from `loadCatalog()`. */
  readonly catalog: Catalog;
  /** Null while the node is starting. The API already answers probes; call `attach` once the node is up. */
  readonly node: Node | null;
  /** `host:port` to listen on. Port 0 picks a free port. */
  readonly listen: string;
  /** Access list. Null lets every caller act as the admin `local`, and is allowed on loopback only. */
  readonly tokens: readonly ClientToken[] | null;
  /** Returns the current members, so that a certificate that names one by a DNS name has the admin role. */
  readonly roster?: () => Roster;
  /** Decides which certificates are accepted after their handshake, also on open connections. */
  readonly check?: CertificateCheck;
  /** Decides what each caller may do. By default, its role does. */
  readonly policy?: DecisionPoint;
  /** Required on non-loopback addresses. */
  readonly tls?: TlsPem;
  /** Without `tls`, lets callers of the plain port use TLS too, and so present a client certificate. */
  readonly optionalTls?: TlsPem;
  /** Stores the mechanism selected for a cluster that has not formed yet, or throws to reject it. */
  readonly select?: (selection: Selection) => Promise<void>;
  /** Log in which administrative actions are recorded before they are executed. */
  readonly audit?: AuditLog;
  /** PEM certificates by name, for the expiry metric. The certificate in `tls` is added automatically. */
  readonly certificates?: MetricsOptions['certificates'];
  /** The state of the host's scheduled backups, for their metrics. */
  readonly backups?: MetricsOptions['backups'];
  /** The memory for clients. The listeners of a node should share one. By default, the API has its own. */
  readonly memory?: ClientMemory;
  readonly logger?: ApiLogger;
  readonly clock?: Clock;
}

/** A REST API that is listening. */
export interface Api {
  /** Base URL, such as `http://127.0.0.1:8080`. */
  readonly address: string;
  /** Starts serving requests from this node. */
  attach(node: Node): void;
  /** Starts serving personal data, or with null stops it. */
  attachPersonalData?(source: PersonalDataSource | null): void;
  /** Appends the metrics of another service, in the Prometheus text format, to those of the node. */
  attachMetrics?(source: () => string): void;
  /**
   * Replaces the certificate for new connections. Open connections are kept.
   * @throws HS-1007 for an invalid certificate; the old one stays in use.
   */
  reload(tls: TlsPem): void;
  /** Replaces the access list and closes all event streams. Clients that still have access can resume them. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /** Counts of rejections, by error code (HS-2208, HS-2301, HS-2302, HS-2305, HS-2314). */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
  /** Stops accepting connections and finishes the requests in progress. */
  close(): Promise<void>;
}

const silent: ApiLogger = { info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Opens the REST API and dashboard of a node.
 * @throws HS-2312 for an unprotected non-loopback address, HS-2313 if it cannot listen.
 */
export async function openApi(options: ApiOptions): Promise<Api> {
  const { tokens, tls, logger = silent, clock = systemClock, memory = new ClientMemory(planForProcess()) } = options;
  const isGuarded = { hasTokens: tokens !== null, hasTls: tls !== undefined };
  const { host, port } = safeListenAddress(options.listen, isGuarded);
  let node = options.node;
  let personalData: PersonalDataSource | null = null;
  let certificate = tls?.certificate;
  const streams = new Streams(() => context.nodeOrNull()?.unreadiness ?? null);
  const otherMetrics: (() => string)[] = [() => memoryMetrics(memory)];
  const context: ApiContext = {
    host: options.host,
    catalog: options.catalog,
    clock,
    node: () => {
      if (node !== null) return node;
      throw new HyperSyncError(codes.nodeNotReady, 'The node is starting.');
    },
    nodeOrNull: () => node,
    select: options.select ?? null,
    audit: options.audit ?? null,
    personalData: () => personalData,
    metrics: metricsOf(options, () => certificate),
    otherMetrics,
    streams,
    memory,
  };
  const authenticator = new Authenticator(tokens, clock, options.roster, options.policy, options.check);
  const server = createServer({
    context,
    authenticator,
    tls,
    optionalTls: tls ? undefined : options.optionalTls,
    logger,
  });
  const { app } = server;
  try {
    await app.listen({ host, port });
  } catch (cause) {
    const { code = 'unknown' } = cause as NodeJS.ErrnoException;
    throw new HyperSyncError(codes.apiListenFailed, `The API cannot listen on ${options.listen}: ${code}.`, { cause });
  }
  const bound = app.server.address() as AddressInfo;
  const name = bound.family === 'IPv6' ? `[${bound.address}]` : bound.address;
  return {
    address: `${tls === undefined ? 'http' : 'https'}://${name}:${bound.port}`,
    attach: (started) => void (node = started),
    attachPersonalData: (source) => void (personalData = source),
    attachMetrics: (source) => void otherMetrics.push(source),
    reload: (next) => {
      replaceCertificate(server, next);
      if (tls !== undefined) certificate = next.certificate;
    },
    changeTokens: (next) => {
      authenticator.changeTokens(next);
      streams.close();
    },
    refusals: () => authenticator.refusals.counts,
    close: () => {
      streams.close();
      return closeGracefully(server);
    },
  };
}

/** How long requests in progress may take during shutdown. */
const DRAIN_MS = 5000;
/** The interval at which idle connections are closed during shutdown. */
const SWEEP_MS = 20;

/**
 * Closes the server gracefully. Idle connections are swept repeatedly, because keep-alive would otherwise hold a
 * connection open after its last response.
 */
async function closeGracefully({ app, optionalTls }: ApiServer): Promise<void> {
  const sweep = setInterval(() => {
    app.server.closeIdleConnections();
    optionalTls?.closePending();
  }, SWEEP_MS);
  const deadline = setTimeout(() => app.server.closeAllConnections(), DRAIN_MS);
  try {
    await app.close();
  } finally {
    clearInterval(sweep);
    clearTimeout(deadline);
  }
}

function replaceCertificate({ app, optionalTls }: ApiServer, tls: TlsPem): void {
  try {
    (optionalTls ?? (app.server as unknown as Server)).setSecureContext(secureContext(tls));
  } catch (cause) {
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The TLS certificate of the API is invalid: ${(cause as Error).message}.`,
      {
        cause,
      },
    );
  }
}

function metricsOf({ host, audit, certificates, backups }: ApiOptions, own: () => string | undefined): Metrics {
  return new Metrics({
    host,
    certificates: () => {
      const api = own();
      return { ...certificates?.(), ...(api === undefined ? {} : { api }) };
    },
    ...(audit === undefined ? {} : { audit }),
    ...(backups === undefined ? {} : { backups }),
  });
}
