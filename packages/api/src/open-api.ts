import type { AddressInfo } from 'node:net';
import type { Server } from 'node:tls';
import { codes, HyperSyncError, systemClock, type Clock, type ErrorCode } from '@hypersync/base';
import { Metrics, type AuditLog, type Host, type MetricsOptions, type Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import type { ClientToken, Refusal } from '@hypersync/network';
import type { FastifyInstance } from 'fastify';
import type { Selection, Surroundings } from './call.ts';
import { Doorkeeper } from './auth.ts';
import { safeListenAddress } from './listen.ts';
import { createServer, secureContext } from './server.ts';
import { Streams } from './streams.ts';

export interface ApiOptions {
  readonly host: Host;
  /** What the tiers offer; `loadCatalog()`. */
  readonly catalog: Catalog;
  /** Null while it starts: probes are answered already, and `attach` follows. */
  readonly node: Node | null;
  /** `host:port`; port 0 takes a free one. */
  readonly listen: string;
  /** Null: whoever reaches the address may do everything, so it must be one of loopback. */
  readonly tokens: readonly ClientToken[] | null;
  /** Needed wherever others can listen in. */
  readonly tls?: TlsTexts;
  /** For a cluster that is to form with what somebody selects: keeps the choice, or refuses it. */
  readonly select?: (selection: Selection) => Promise<void>;
  /** Where administrative acts are written before they are done. */
  readonly audit?: AuditLog;
  /** Name to PEM, for the metric of their expiry; that of `tls` is added. */
  readonly certificates?: MetricsOptions['certificates'];
  readonly logger?: ApiLogger;
  readonly clock?: Clock;
}

/** PEM. */
export interface TlsTexts {
  /** Whose certificates callers may show in place of a token. */
  readonly ca?: string;
  readonly certificate: string;
  readonly key: string;
}

/** Where the API tells what it does; pino's shape. */
export interface ApiLogger {
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

export interface Api {
  /** `http://127.0.0.1:8080`. */
  readonly address: string;
  /** From now on this node answers. */
  attach(node: Node): void;
  /** For connections from now on; those that are open stay. Throws HS-1007 for what is no certificate, and then nothing has changed. */
  reload(tls: TlsTexts): void;
  /** From now on these count. Streams end: whoever still may goes on where it was. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /** Who was refused, by code: HS-2208, HS-2301, HS-2302, HS-2305, HS-2314. */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
  /** Takes no new connections, finishes what it began. */
  close(): Promise<void>;
}

const silent: ApiLogger = { info: () => undefined, warn: () => undefined, error: () => undefined };

/** The REST API over a node. Throws HS-2312 where it would be open to others, HS-2313 where it cannot listen. */
export async function openApi(options: ApiOptions): Promise<Api> {
  const { tokens, tls, logger = silent, clock = systemClock } = options;
  const isGuarded = { hasTokens: tokens !== null, hasTls: tls !== undefined };
  const { host, port } = safeListenAddress(options.listen, isGuarded);
  let node = options.node;
  let certificate = tls?.certificate;
  const streams = new Streams();
  const surroundings: Surroundings = {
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
    metrics: metricsOf(options, () => certificate),
    streams,
  };
  const doorkeeper = new Doorkeeper(tokens, clock);
  const app = createServer({ surroundings, doorkeeper, tls, logger });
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
    reload: (next) => {
      renew(app, next);
      certificate = next.certificate;
    },
    changeTokens: (next) => {
      doorkeeper.changeTokens(next);
      streams.close();
    },
    refusals: () => doorkeeper.refusals.counts,
    close: () => {
      streams.close();
      return closeInOrder(app);
    },
  };
}

/** Longest time that an answer may still take. */
const DRAIN_MS = 5000;

/** A connection that was busy becomes idle with its answer, and would then be kept for the next question. */
async function closeInOrder(app: FastifyInstance): Promise<void> {
  const sweep = setInterval(() => app.server.closeIdleConnections(), 20);
  const deadline = setTimeout(() => app.server.closeAllConnections(), DRAIN_MS);
  try {
    await app.close();
  } finally {
    clearInterval(sweep);
    clearTimeout(deadline);
  }
}

function renew(app: FastifyInstance, tls: TlsTexts): void {
  try {
    (app.server as unknown as Server).setSecureContext(secureContext(tls));
  } catch (cause) {
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The certificate of the API cannot be used: ${(cause as Error).message}.`,
      {
        cause,
      },
    );
  }
}

function metricsOf({ host, audit, certificates }: ApiOptions, own: () => string | undefined): Metrics {
  return new Metrics({
    host,
    certificates: () => {
      const api = own();
      return { ...certificates?.(), ...(api === undefined ? {} : { api }) };
    },
    ...(audit === undefined ? {} : { audit }),
  });
}
