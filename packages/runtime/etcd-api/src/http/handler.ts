/** @file Routes the requests to the etcd address that are not gRPC. */
import { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import { codes, errorFrom } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import type { Refusals } from '@hypersync/network';
import { requireLoopbackHost, requireSameOrigin } from '@hypersync/network/server';
import type { Call } from '../call.ts';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '../cluster/version.ts';
import type { HttpHandler } from '../transport/listener.ts';
import { JsonCall, type GatherBudget } from './json-call.ts';
import type { Page, Probes } from './probes.ts';
import { errorAnswer, JSON_TYPE, plainAnswer, respond, type HttpAnswer, type HttpResponse } from './responses.ts';
import { ROUTES, UNSERVED_ROUTES } from './routes.ts';

/** What the HTTP routes need from the listener. */
export interface HttpDeps {
  readonly probes: Probes;
  readonly refusals: Refusals;
  /** Whether callers need credentials. If not, every caller is an admin. */
  readonly requiresCredentials: () => boolean;
  /** Authenticates and serves a call, exactly as if it had come through gRPC. */
  readonly serveCall: (path: string, call: Call) => void;
}

const VERSION: HttpAnswer = {
  statusCode: 200,
  type: JSON_TYPE,
  body: JSON.stringify({ etcdserver: ETCD_VERSION, etcdcluster: ETCD_CLUSTER_VERSION }),
};

/** The requests that may wait on one HTTP/1.1 connection for the responses to earlier ones. */
const MAX_PIPELINED = 32;

/**
 * Returns the handler of the JSON gateway, `/version` and the probes.
 * @param gatheredBytes The size of the {@link GatherBudget} that all streams share.
 */
export function httpHandler(
  { probes, refusals, requiresCredentials, serveCall }: HttpDeps,
  gatheredBytes: number,
): HttpHandler {
  const pages = new Map<string, Page>([['/version', async () => VERSION], ...probes.pages]);
  const budget: GatherBudget = { free: gatheredBytes };
  const onFailure = backgroundErrorHandler('Answering a probe of the etcd API');
  return serializePipelined((request, response, connection) => {
    const { headers, method } = request;
    const answer = (complete: HttpAnswer): void => {
      request.resume();
      respond(response, complete);
    };
    try {
      const host = String(headers[':authority'] ?? headers.host ?? '');
      requireSameOrigin(headers.origin, host);
      if (!requiresCredentials()) requireLoopbackHost(host);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      refusals.add(code, message, connection.socket.remoteAddress);
      return answer(errorAnswer(status.PERMISSION_DENIED, `${code}: ${message}`));
    }
    const [, path = '', query = ''] = /^([^?]*)\??(.*)$/s.exec(request.url ?? '') ?? [];
    const name = /^\/v3(?:beta)?\/(.*)$/.exec(path)?.[1] ?? '';
    const page = pages.get(path);
    const route = ROUTES.get(name);
    if (page === undefined && route === undefined && !UNSERVED_ROUTES.test(name)) return answer(plainAnswer(404));
    const allowed = page === undefined ? 'POST' : 'GET';
    if (method !== allowed) {
      (response as HttpResponse).setHeader('allow', allowed);
      return answer(plainAnswer(405));
    }
    if (route !== undefined)
      return serveCall(route.method, new JsonCall(route, { request, response, connection, budget }));
    if (page === undefined) {
      const message = `${codes.unsupportedOperation}: The server does not implement ${path}.`;
      return answer(errorAnswer(status.UNIMPLEMENTED, message));
    }
    void page(new URLSearchParams(query))
      .catch((thrown: unknown) => {
        onFailure(thrown);
        return plainAnswer(500);
      })
      .then(answer)
      .finally(connection.keepOpen());
  });
}

/**
 * Wraps a handler so that a pipelined request starts only when the earlier responses have been sent. Node.js would run
 * the requests all at once, so a read could overtake the write before it, and the responses would wait in memory.
 */
function serializePipelined(serve: HttpHandler): HttpHandler {
  const waiting = new WeakMap<Socket, number>();
  return (request, response, connection) => {
    if (!(response instanceof ServerResponse) || response.socket !== null) return serve(request, response, connection);
    const { socket } = connection;
    const count = (change: number): number => waiting.set(socket, (waiting.get(socket) ?? 0) + change).get(socket) ?? 0;
    if (count(1) > MAX_PIPELINED) return void socket.destroy();
    response.once('socket', () => {
      count(-1);
      // Node.js is still assigning the connection to the response when it emits this event.
      process.nextTick(() => socket.destroyed || serve(request, response, connection));
    });
  };
}
