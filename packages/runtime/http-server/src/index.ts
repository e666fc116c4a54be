/** @file The Fastify set-up that all HTTP servers share. */
import type { ServerOptions } from 'node:https';
import fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify';
import { closeStalledBodies } from './stalled-bodies.ts';

/** Fastify's options, with one option for TLS. */
export interface HttpServerOptions extends Omit<FastifyServerOptions, 'logger'> {
  /** The certificate, key and other TLS options. Without them, the server uses plain HTTP. */
  readonly tls?: ServerOptions | undefined;
  /** The limit for the request line and headers, in bytes. The default is that of Node.js. */
  readonly maxHeaderSize?: number;
}

/** The limit for receiving a request. It does not limit the answer, which may be a stream or wait for a long task. */
const REQUEST_TIMEOUT_MS = 600_000;
/** The time for a request's headers, and for its body to make progress. */
const STALL_MS = 30_000;

/**
 * Creates a server that does not listen yet.
 * @throws The error of Node.js if the certificate or key is unusable.
 */
export function createHttpServer(options: HttpServerOptions): FastifyInstance {
  const app = createFastify(options);
  if (options.requestTimeout === undefined) app.server.headersTimeout = STALL_MS;
  closeStalledBodies(app.server, STALL_MS);
  return app;
}

function createFastify({ tls, maxHeaderSize, ...options }: HttpServerOptions): FastifyInstance {
  const limits = maxHeaderSize === undefined ? {} : { maxHeaderSize };
  const common = { requestTimeout: REQUEST_TIMEOUT_MS, ...options, logger: false };
  if (tls === undefined) return fastify({ ...common, http: limits });
  // Fastify types the two kinds of server differently, but the callers use only what they have in common.
  return fastify({ ...common, https: { ...limits, ...tls } } as FastifyServerOptions);
}
