import { codes, HyperSyncError, isHyperSyncError, systemClock, type Clock } from '@hypersync/base';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { AddressInfo } from 'node:net';
import { createLiveTree, type LiveTree } from './live-tree.ts';
import { createMonitoring, type Monitoring } from './monitoring.ts';
import { parseAddress } from './resource.ts';
import { problemReply, replyTo, type Conditions, type Reply } from './respond.ts';

/** The server's logger. A pino logger satisfies this interface. */
export interface RegistryLogger {
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

export interface RegistryServerOptions {
  /** The directory of the registry tree that `hyper-publish` writes. */
  readonly tree: string;
  /** The clock for checking license dates. Defaults to the system clock. */
  readonly clock?: Clock;
  readonly logger?: RegistryLogger;
  /** The public URL to use in packuments. Defaults to the one in registry.json. */
  readonly origin?: string;
  /** The TLS certificate chain and key, in PEM format. Without them, the server uses plain HTTP. */
  readonly tls?: { readonly cert: string; readonly key: string };
  /**
   * The minimum interval between checks for a new publication, in ms.
   * @default 1000
   */
  readonly recheckMs?: number;
}

export interface RegistryServer {
  /**
   * Starts listening and resolves to the URL, such as `http://127.0.0.1:4873`. Port 0 picks a free port.
   * @throws HS-1811 if it cannot listen.
   */
  listen(options?: { readonly host?: string; readonly port?: number }): Promise<string>;
  /** Stops accepting connections and waits up to 10 seconds for in-flight requests. */
  close(): Promise<void>;
  /** Returns the release number and public URL being served. */
  state(): { readonly release: number; readonly origin: string };
}

/** Twice the maximum size of a license, which is the only large thing that clients send. */
const LIMITED = { maxHeaderSize: 16 * 1024 };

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
  const live = await createLiveTree({
    directory: options.tree,
    clock,
    logger,
    origin: options.origin ?? null,
    recheckMs: options.recheckMs ?? 1000,
  });
  const app: FastifyInstance = fastify({
    ...(tls === undefined
      ? { http: LIMITED }
      : { https: { ...LIMITED, cert: tls.cert, key: tls.key, minVersion: 'TLSv1.2' } }),
    logger: false,
    // Bypass routing, which would decode the URL. `parseAddress` reads the original.
    rewriteUrl: () => '/',
    exposeHeadRoutes: false,
    bodyLimit: 1024,
    connectionTimeout: 60_000,
    requestTimeout: 30_000,
    keepAliveTimeout: 30_000,
    forceCloseConnections: 'idle',
  } as object);
  app.server.maxConnections = 2048;
  const monitoring = createMonitoring(live, clock);
  // Without requests, nothing else would notice a renewal or an approaching expiry.
  const idleCheck = setInterval(() => void live.current(), IDLE_CHECK_MS).unref();
  // Respond in the first hook, so that no request body is ever parsed.
  app.addHook('onRequest', async (request, reply) => {
    await handle(request, reply, { live, monitoring, logger });
    return reply;
  });
  return {
    async listen({ host = '127.0.0.1', port = 0 } = {}) {
      try {
        await app.listen({ host, port });
      } catch (cause) {
        const code = (cause as NodeJS.ErrnoException).code ?? 'unknown';
        throw new HyperSyncError(codes.registryListenFailed, `Cannot listen on ${host} port ${port}: ${code}.`, {
          cause,
          details: { host, port, code },
        });
      }
      const bound = app.server.address() as AddressInfo;
      const name = bound.family === 'IPv6' ? `[${bound.address}]` : bound.address;
      return `${tls === undefined ? 'http' : 'https'}://${name}:${bound.port}`;
    },
    close() {
      clearInterval(idleCheck);
      return closeGracefully(app);
    },
    state: () => live.served(),
  };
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

async function handle(
  request: FastifyRequest,
  reply: FastifyReply,
  { live, monitoring, logger }: { live: LiveTree; monitoring: Monitoring; logger: RegistryLogger },
): Promise<void> {
  const began = performance.now();
  const { headers, method } = request;
  // Only the path is logged, because the query and headers may contain secrets.
  const [path = ''] = request.originalUrl.split('?', 1);
  const probe = MONITORING_ROUTES.get(path);
  const address = parseAddress(request.originalUrl);
  let customer: string | null = null;
  let code: string | null = null;
  let response: Reply;
  try {
    if (method !== 'GET' && method !== 'HEAD')
      throw new HyperSyncError(codes.registryReadOnly, `This registry does not support the ${method} method.`);
    const state = await live.current();
    if (probe === undefined) {
      const identity = await state.authenticator.authenticate(headers.authorization);
      if (identity.kind === 'licensed') customer = identity.customer;
      const abbreviated = (headers.accept ?? '').includes('application/vnd.npm.install-v1+json');
      response = replyTo(await state.resolver.resolve({ address, identity, abbreviated }), conditionsOf(request));
    } else response = await monitoring[probe]();
  } catch (thrown) {
    response = problemReply(thrown);
    code = isHyperSyncError(thrown) ? thrown.code : codes.unexpected;
    if (response.status >= 500) logger.error({ code, error: (thrown as Error).message }, 'request failed');
  }
  const [{ status }, ms] = [response, performance.now() - began];
  monitoring.observe(probe ?? address.resource.kind, status, ms / 1000);
  // Probes and scrapes arrive every few seconds and would drown the log.
  if (probe === undefined || code !== null)
    logger.info({ method, path: loggedPath(path), status, code, customer, ms: Math.round(ms) }, 'request');
  void reply.code(response.status).headers(response.headers);
  if (method === 'HEAD' && response.body !== null && !(response.body instanceof Uint8Array)) response.body.destroy();
  await reply.send(method === 'HEAD' ? undefined : (response.body ?? undefined));
}

function conditionsOf({ headers }: FastifyRequest): Conditions {
  return {
    ifNoneMatch: headers['if-none-match'],
    acceptEncoding: headers['accept-encoding']?.toString(),
    range: headers.range,
    ifRange: headers['if-range']?.toString(),
  };
}

/** Shortens a request target. One in absolute form loses its authority, which may contain credentials. */
function loggedPath(target: string): string {
  return target.replace(/^\w+:\/\/[^/]*/, '').slice(0, 300);
}
