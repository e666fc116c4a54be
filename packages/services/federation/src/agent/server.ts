import { isIPv6, type AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { createHttpServer } from '@hypersync/http-server';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { systemCodeOf } from '@hypersync/base/system-error';
import { isLocalName, isProxied } from '../protocol/local-request.ts';
import { noLog } from '../protocol/log.ts';
import { PROBLEM_TYPE, problemOf } from '../protocol/problem.ts';
import type { AgentMetrics } from './metrics.ts';
import { DEFAULT_AGENT_LISTEN, type AgentOptions } from './options.ts';
import type { AgentStatus } from './status.ts';

/**
 * Creates the HTTP server with its routes for status, health and metrics.
 * @param status Returns null until the agent has joined the election.
 * @throws HS-2560 for an unusable certificate or key.
 */
export function createServer(
  { tls, log = noLog }: Pick<AgentOptions, 'tls' | 'log'>,
  status: () => AgentStatus | null,
  metrics: AgentMetrics,
): FastifyInstance {
  const app = createApp(tls);
  const route = (path: string, answer: (status: AgentStatus, reply: FastifyReply) => unknown): void =>
    void app.get(path, async (_, reply) => {
      const current = status();
      reply.header('cache-control', 'no-store');
      if (current !== null) return answer(current, reply);
      return refuse(reply, new HyperSyncError(codes.nodeNotReady, 'The agent is starting.', { hint: 'Try again.' }));
    });
  route('/status', (current, reply) => {
    const { request } = reply;
    const isOwnHost = isLocalName(request.ip) || request.ip === request.socket.localAddress;
    if (isOwnHost && !isProxied(request)) return current;
    const hint =
      "Ask on the agent's host, or run hypersync federation status with the settings of the forge or cluster.";
    const message = 'The agent shows its peers and containers only to its own host.';
    return refuse(reply, new HyperSyncError(codes.deployUnauthenticated, message, { hint }));
  });
  route('/health', ({ role }) => ({ status: 'ok', role }));
  route('/health/leader', ({ role }, reply) => {
    reply.code(role === 'leader' ? 200 : 503);
    return { status: role === 'leader' ? 'ok' : 'not-leader', role };
  });
  route('/metrics', (current, reply) => {
    reply.type(metrics.contentType);
    return metrics.render(current);
  });
  app.setErrorHandler((thrown: { statusCode?: number }, _, reply) => {
    // Fastify's own handler answers a malformed request. For any other error, it would send the exception's text.
    if (thrown.statusCode !== undefined && thrown.statusCode < 500) throw thrown;
    const error = errorFrom(thrown);
    log('error', 'A request to the agent failed.', { code: error.code, error: error.message });
    return refuse(reply, error);
  });
  app.setNotFoundHandler((_, reply) => {
    const hint = 'Use POST /deploy, or GET /status, /health, /health/leader or /metrics.';
    return refuse(reply, new HyperSyncError(codes.routeNotFound, 'The agent has no such route.', { hint }));
  });
  return app;
}

function createApp(tls: AgentOptions['tls']): FastifyInstance {
  try {
    // A client that keeps a request open must not hold up a stop.
    return createHttpServer({ tls, forceCloseConnections: true });
  } catch (cause) {
    const message = `The agent's TLS certificate or key is unusable: ${(cause as Error).message}.`;
    throw new HyperSyncError(codes.agentListenFailed, message, { cause });
  }
}

function refuse(reply: FastifyReply, error: HyperSyncError): FastifyReply {
  return reply.code(error.httpStatus).type(PROBLEM_TYPE).send(problemOf(error));
}

/**
 * Starts to listen, and returns the server's URL and the URL to advertise.
 * @throws HS-2560 if it cannot listen.
 */
export async function listen(app: FastifyInstance, options: AgentOptions): Promise<{ url: string; address: string }> {
  const { host, port } = options.listen ?? DEFAULT_AGENT_LISTEN;
  const urlOf = (name: string, at: number): string =>
    `${options.tls === undefined ? 'http' : 'https'}://${isIPv6(name) ? `[${name}]` : name}:${at}`;
  try {
    await app.listen({ host, port });
  } catch (cause) {
    const code = systemCodeOf(cause) ?? 'unknown error';
    if (options.listen !== undefined || code !== 'EADDRINUSE') {
      const message = `The agent cannot listen on ${urlOf(host, port)}: ${code}.`;
      throw new HyperSyncError(codes.agentListenFailed, message, { cause });
    }
    options.log?.('info', 'The default port is taken, so the agent uses a free one.', { port });
    return listen(app, { ...options, listen: { host, port: 0 } });
  }
  const bound = (app.server.address() as AddressInfo).port;
  const isWildcard = host === '0.0.0.0' || host === '::';
  const address = options.advertise?.replace(/\/+$/, '') ?? urlOf(isWildcard ? hostname() : host, bound);
  return { url: urlOf(host, bound), address };
}
