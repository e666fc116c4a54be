import type { AddressInfo } from 'node:net';
import { codes, HyperSyncError, isHyperSyncError, systemClock, type Clock } from '@hypersync/base';
import { REPORTS_PATH } from '@hypersync/base/host-report';
import { systemCodeOf } from '@hypersync/base/system-error';
import type { StoreOptions } from '@hypersync/object-store';
import { createHttpServer } from '@hypersync/http-server';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sizeOf } from './content.ts';
import { readAuditRequest } from './http/audit.ts';
import { RateLimits, type RateLimitOptions } from './http/rate-limits.ts';
import { UsageMetrics } from './http/usage-metrics.ts';
import { createLiveTree, folderSource, type LiveTree } from './live-tree.ts';
import { createMonitoring, type Monitoring } from './monitoring.ts';
import { openReportIntake, type ReportIntake, type ReportOptions } from './reports/intake.ts';
import type { Resolver, ResourceRequest } from './resolver.ts';
import { parseAddress } from './resource.ts';
import { NO_CONTENT, problemReply, replyTo, type Conditions, type Reply } from './respond.ts';
import type { RegistryLogger } from './logger.ts';

/** The options of {@link createRegistryServer}. */
export interface RegistryServerOptions {
  /** The directory of the registry tree that `hyper-publish` writes. It is ignored if `store` is given. */
  readonly tree: string;
  /** The object store that holds the tree. */
  readonly store?: StoreOptions;
  /**
   * How long the URL that a tarball request is redirected to stays valid.
   * @default 120
   */
  readonly signedUrlSeconds?: number;
  /** The clock for checking license dates. Defaults to the system clock. */
  readonly clock?: Clock;
  readonly logger?: RegistryLogger;
  /** The public URL to use in packuments. Defaults to the one in registry.json. */
  readonly origin?: string;
  /** The TLS certificate chain and key, in PEM format. Without them, the server uses plain HTTP. */
  readonly tls?: { readonly cert: string; readonly key: string };
  /**
   * The interval between checks for changes that `hyper-publish` did not make in place, such as a copied tree, in ms.
   * @default 1000
   */
  readonly recheckMs?: number;
  /** The default is no limit. */
  readonly rateLimits?: RateLimitOptions;
  /** Where to store the reports of hosts. Without it, the server refuses them. */
  readonly reports?: ReportOptions;
}

/** A registry server that has loaded its tree. */
export interface RegistryServer {
  /**
   * Starts listening and resolves to the URL, such as `http://127.0.0.1:4873`. Port 0 picks a free port.
   * @throws HS-1811 if it cannot listen.
   */
  listen(options?: { readonly host?: string; readonly port?: number }): Promise<string>;
  /**
   * Serves the metrics that name customers on a second, unauthenticated listener, and resolves to its port.
   * @throws HS-1811 if it cannot listen.
   */
  listenForUsage?(options: { readonly host: string; readonly port: number }): Promise<number>;
  /** Stops accepting connections and waits up to 10 seconds for in-flight requests. */
  close(): Promise<void>;
  /** Returns the release number and public URL being served. */
  state(): { readonly release: number; readonly origin: string };
}

/** Twice the maximum size of a license, which is the only large thing that clients send. */
const MAX_HEADER_BYTES = 16 * 1024;

const IDLE_CHECK_MS = 60_000;

const MONITORING_ROUTES: ReadonlyMap<string, 'health' | 'metrics'> = new Map([
  ['/-/health', 'health'],
  ['/-/metrics', 'metrics'],
]);

const silent: RegistryLogger = { info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Creates a registry server for a tree.
 * @throws HS-1808 if the tree's access control files are missing or invalid. The server never runs without them.
 */
export async function createRegistryServer(options: RegistryServerOptions): Promise<RegistryServer> {
  const { logger = silent, clock = systemClock, tls } = options;
  await using opening = new AsyncDisposableStack();
  const source =
    options.store === undefined
      ? folderSource(options.tree)
      : await (await import('./bucket/source.ts')).openBucketSource(options.store, options.signedUrlSeconds ?? 120);
  opening.defer(() => source.close());
  const { origin = null, recheckMs = 1000 } = options;
  const live = await createLiveTree({ source, clock, logger, origin, recheckMs });
  const folder = options.store === undefined ? options.tree : null;
  const intake = options.reports === undefined ? null : await openReportIntake(options.reports, folder, clock);
  const app = createHttpServer({
    tls: tls && { cert: tls.cert, key: tls.key, minVersion: 'TLSv1.2' },
    maxHeaderSize: MAX_HEADER_BYTES,
    // Bypass routing, which would decode the URL. `parseAddress` reads the original.
    rewriteUrl: () => '/',
    exposeHeadRoutes: false,
    bodyLimit: 1024,
    connectionTimeout: 60_000,
    keepAliveTimeout: 30_000,
    forceCloseConnections: 'idle',
  });
  app.server.maxConnections = 2048;
  const monitoring = createMonitoring(live, clock);
  const [limits, usage] = [new RateLimits(options.rateLimits ?? { perCustomer: 0 }), new UsageMetrics()];
  const opened = opening.move();
  // Without requests, nothing else would notice a metadata renewal or an approaching expiry.
  const idleCheck = setInterval(() => void live.current(), IDLE_CHECK_MS).unref();
  // Respond in the first hook, so that the framework never parses a request body.
  app.addHook('onRequest', async (request, reply) => {
    await handle(request, reply, { live, monitoring, limits, usage, intake, logger });
    return reply;
  });
  return {
    listen: (address) => listen(app, tls === undefined ? 'http' : 'https', address),
    listenForUsage: async ({ host, port }) => opened.use(await usage.listen(host, port)).port,
    async close() {
      clearInterval(idleCheck);
      await closeGracefully(app);
      await opened.disposeAsync();
    },
    state: () => live.served(),
  };
}

async function listen(app: FastifyInstance, scheme: string, { host = '127.0.0.1', port = 0 } = {}): Promise<string> {
  try {
    await app.listen({ host, port });
  } catch (cause) {
    const code = systemCodeOf(cause) ?? 'unknown';
    throw new HyperSyncError(codes.registryListenFailed, `Cannot listen on ${host} port ${port}: ${code}.`, {
      cause,
      details: { host, port, code },
    });
  }
  const bound = app.server.address() as AddressInfo;
  const name = bound.family === 'IPv6' ? `[${bound.address}]` : bound.address;
  return `${scheme}://${name}:${bound.port}`;
}

/** The time that in-flight downloads get to finish during shutdown. */
const DRAIN_MS = 10_000;

/** Shuts down, repeatedly closing idle connections because a busy one becomes an idle keep-alive connection later. */
async function closeGracefully(app: FastifyInstance): Promise<void> {
  const sweep = setInterval(() => app.server.closeIdleConnections(), 20);
  const deadline = setTimeout(() => app.server.closeAllConnections(), DRAIN_MS);
  try {
    await app.close();
  } finally {
    clearInterval(sweep);
    clearTimeout(deadline);
  }
}

interface HandlerDeps {
  readonly live: LiveTree;
  readonly monitoring: Monitoring;
  readonly limits: RateLimits;
  readonly usage: UsageMetrics;
  readonly intake: ReportIntake | null;
  readonly logger: RegistryLogger;
}

async function handle(request: FastifyRequest, reply: FastifyReply, deps: HandlerDeps): Promise<void> {
  const { live, monitoring, usage, logger } = deps;
  const began = performance.now();
  const { headers, method } = request;
  // Only the path is logged, because the query and headers may contain secrets.
  const [path = ''] = request.originalUrl.split('?', 1);
  const probe = MONITORING_ROUTES.get(path);
  const address = parseAddress(request.originalUrl);
  const intake = method === 'POST' && path === `/${REPORTS_PATH}` ? deps.intake : null;
  let customer: string | null = null;
  let code: string | null = null;
  let response: Reply;
  try {
    const isAudit = method === 'POST' && address.resource.kind === 'audit';
    if (method !== 'GET' && method !== 'HEAD' && intake === null && !isAudit) throw unsupported(method, path);
    // A refused body is not read, so the connection cannot be used again.
    if (method === 'POST') void reply.header('connection', 'close');
    const state = await live.current();
    if (probe !== undefined) response = await monitoring[probe](address.query.has('strict'));
    else {
      const identity = await state.authenticator.authenticate(headers.authorization);
      if (identity.kind === 'licensed') customer = identity.customer;
      if (intake === null) {
        if (identity.kind === 'refused') customer = identity.ended?.at(-1)?.customer ?? null;
        response = await serveResource(request, state.resolver, { address, identity, customer }, deps);
      } else {
        await intake(request.raw, identity);
        response = NO_CONTENT;
      }
    }
  } catch (thrown) {
    response = problemReply(thrown);
    code = isHyperSyncError(thrown) ? thrown.code : codes.unexpected;
    if (code === codes.customerRateLimited) usage.limited(customer ?? '');
    if (response.status >= 500) logger.error({ code, error: (thrown as Error).message }, 'request failed');
  }
  const [{ status }, ms] = [response, performance.now() - began];
  monitoring.observe(intake === null ? (probe ?? address.resource.kind) : 'report', status, ms / 1000);
  // Probes and scrapes arrive every few seconds and would drown the log.
  if (probe === undefined || code !== null)
    logger.info({ method, path: loggedPath(path), status, code, customer, ms: Math.round(ms) }, 'request');
  void reply.code(response.status).headers(response.headers);
  if (method === 'HEAD' && response.body !== null && !(response.body instanceof Uint8Array)) response.body.destroy();
  await reply.send(method === 'HEAD' ? undefined : (response.body ?? undefined));
}

function unsupported(method: string, path: string): HyperSyncError {
  if (!path.includes('/-/npm/v1/security/'))
    return new HyperSyncError(codes.registryReadOnly, `This registry does not support the ${method} method.`);
  return new HyperSyncError(codes.registryReadOnly, 'This registry answers only bulk audit requests.', {
    hint: 'Run npm audit with npm 7 or later.',
  });
}

/** Applies the customer's rate limit, resolves the resource and counts a download. */
async function serveResource(
  request: FastifyRequest,
  resolver: Resolver,
  { address, identity, customer }: Pick<ResourceRequest, 'address' | 'identity'> & { readonly customer: string | null },
  { limits, usage }: HandlerDeps,
): Promise<Reply> {
  if (customer !== null) limits.take(customer);
  const abbreviated = (request.headers.accept ?? '').includes('application/vnd.npm.install-v1+json');
  const awaitsChallenge = request.headers['user-agent']?.startsWith('Nexus/') === true;
  const audited = request.method === 'POST' ? await readAuditRequest(request.raw) : undefined;
  const content = await resolver.resolve({ address, identity, abbreviated, awaitsChallenge, audited });
  const response = replyTo(content, conditionsOf(request));
  if (address.resource.kind === 'tarball' && request.method === 'GET' && isDownload(response))
    usage.downloaded(customer, address.resource.name, sizeOf(content));
  return response;
}

/** Whether a response counts as a download. A range request only resumes one, and a revalidation transfers nothing. */
const isDownload = ({ status }: Reply): boolean => status === 200 || status === 307;

function conditionsOf({ method, headers }: FastifyRequest): Conditions {
  return {
    method,
    ifNoneMatch: headers['if-none-match'],
    acceptEncoding: headers['accept-encoding']?.toString(),
    range: headers.range,
    ifRange: headers['if-range']?.toString(),
  };
}

/** Shortens a request target for the log. An absolute URL loses its authority, which may contain credentials. */
function loggedPath(target: string): string {
  return target.replace(/^\w+:\/\/[^/]*/, '').slice(0, 300);
}
