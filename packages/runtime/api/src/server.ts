import { finished, Readable } from 'node:stream';
import type { SecureContextOptions, TlsOptions } from 'node:tls';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { returnBuffer } from '@hypersync/base/buffer-memory';
import { PATIENCE, ReadinessWatchdog, type Unreadiness } from '@hypersync/host';
import { ConnectionLimiter, trustAnchors } from '@hypersync/network';
import {
  ANONYMOUS,
  NO_RESUMPTION,
  noMemoryFor,
  paceConnections,
  queueConnections,
  sliceWrites,
} from '@hypersync/network/server';
import { addPages } from '@hypersync/web';
import { createHttpServer } from '@hypersync/http-server';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Call, Handler, ApiContext } from './call.ts';
import { RawResponse } from './raw-response.ts';
import { checkBodyLength, readBody } from './request-body.ts';
import { RequestValidator } from './contract/request-validator.ts';
import { errorsOf, permissionsOf, restParameterOf, type Operation } from './contract/operation.ts';
import { OPERATIONS, type OperationId } from './contract/operations/index.ts';
import { CertifiedConnections } from './certified-connections.ts';
import type { Authenticator } from './auth.ts';
import { guard } from './guards.ts';
import { cannotRecognizeRetry, IdempotencyCache, requestOf, requireRecognizedRetries } from './idempotency.ts';
import { PAGE_FILES } from './generated/dashboard-files.ts';
import { CallMemory } from './memory/call-memory.ts';
import { PIECE_BYTES, piecesOf } from './memory/pieces.ts';
import { OptionalTls } from './optional-tls.ts';
import { limitPipelining } from './pipelining.ts';
import { preconditionsOf, TaggedResponse } from './preconditions.ts';
import { errorOf, problemOf } from './problem.ts';
import { routeError } from './route-error.ts';
import { HANDLERS } from './routes/index.ts';
import { askToReconnect } from './streams.ts';

/** TLS certificates and key, as PEM. */
export interface TlsPem {
  /** CA whose client certificates are accepted in place of a token. */
  readonly ca?: string;
  readonly certificate: string;
  readonly key: string;
}

/** Logger for the API, compatible with pino. */
export interface ApiLogger {
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

/** What `createServer` needs. */
export interface ServerDeps {
  readonly context: ApiContext;
  readonly authenticator: Authenticator;
  readonly tls: TlsPem | undefined;
  readonly optionalTls: TlsPem | undefined;
  readonly logger: ApiLogger;
}

/** The request line must have room for both bounds of a range, at three characters for each byte of a key. */
const MAX_HEADER_BYTES = 16 * 1024 + 6 * LIMITS.storeKeyBytes;

/** Security headers. Responses are data, which a browser must not render, frame, sniff or execute. */
const HEADERS = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
} as const;

/** Returns the TLS options of the API for a certificate. */
export function secureContext({ ca, certificate: cert, key }: TlsPem): SecureContextOptions {
  return {
    cert,
    key,
    minVersion: 'TLSv1.3',
    secureOptions: NO_RESUMPTION,
    ...(ca === undefined ? {} : { ca: trustAnchors(ca) }),
  };
}

function tlsOptionsOf(tls: TlsPem): TlsOptions {
  return {
    ...secureContext(tls),
    handshakeTimeout: LIMITS.handshakeMs,
    requestCert: tls.ca !== undefined,
    rejectUnauthorized: false,
  };
}

/** An HTTP server that is not listening yet. */
export interface ApiServer {
  readonly app: FastifyInstance;
  /** Null unless a plain server also accepts TLS. */
  readonly optionalTls: OptionalTls | null;
}

/** Creates the HTTP server, with a route for each operation of the contract and a problem document for each error. */
export function createServer(deps: ServerDeps): ApiServer {
  const { tls, logger, context, authenticator } = deps;
  const app = createHttpServer({
    tls: tls && tlsOptionsOf(tls),
    maxHeaderSize: MAX_HEADER_BYTES,
    exposeHeadRoutes: false,
    keepAliveTimeout: 30_000,
    forceCloseConnections: 'idle',
    // Fastify's own 503 would make an EventSource give up on a node that is only restarting.
    return503OnClosing: false,
    routerOptions: { maxParamLength: 3 * LIMITS.storeKeyBytes },
    frameworkErrors: (error, _request, reply) => void refuse(reply, error, logger),
  });
  paceConnections(app.server);
  const optionalTls = deps.optionalTls ? new OptionalTls(app.server, tlsOptionsOf(deps.optionalTls)) : null;
  const refused = (why: string, from?: string): void => authenticator.refusals.add(codes.handshakeFailed, why, from);
  const limiter = new ConnectionLimiter(app.server, LIMITS.connections, refused, context.memory);
  queueConnections(app.server, limiter, LIMITS.connections);
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('application/json', (request: FastifyRequest) =>
    readBody(request, pipeline.memoryOf(request).intake, context),
  );
  limitPipelining(app, authenticator.refusals);
  app.addHook('onRequest', async (request, reply) => {
    void reply.headers(HEADERS);
    const { socket } = request;
    reply.raw.once('finish', () => limiter.noteAnswer(socket));
    // Reject here, because Fastify would first read the body of an unauthenticated request.
    if (request.is404) throw routeError(request, reply);
  });
  addPages(app, PAGE_FILES);
  app.setErrorHandler((error, _request, reply) => refuse(reply, error, logger));
  const pipeline = new Pipeline(context, authenticator);
  for (const [id, operation] of Object.entries(OPERATIONS) as [OperationId, Operation][]) {
    app.route({
      method: operation.method,
      url: routeOf(operation),
      config: { operation },
      // Load balancers probe with HEAD. Streaming routes do not offer it, because the response would never end.
      exposeHeadRoute: operation.method === 'GET' && !isStreaming(operation),
      errorHandler: (error, request, reply) => {
        const retry = isStreaming(operation) && wantsStream(request) ? askToReconnect(errorOf(error)) : null;
        if (retry === null) void refuse(reply, error, logger);
        else void reply.code(200).type(retry.type).send(retry.body);
      },
      // Authenticate before the body is read.
      onRequest: async (request, reply) => {
        const { name } = pipeline.admit(request, reply, operation);
        if (operation.role !== null && !limiter.admitAs(request.socket, name)) await refuseConnection(request, reply);
        checkBodyLength(request, operation, context);
      },
      handler: async (request, reply) => {
        const memory = pipeline.memoryOf(request);
        return send(reply, await memory.during(() => pipeline.answer(request, id, operation, HANDLERS[id])), memory);
      },
    });
  }
  return { app, optionalTls };
}

/**
 * Refuses a request and closes its connection, because a queued connection may be waiting for the slot. A small body is
 * discarded first, because closing a connection with unread data can make the client miss the refusal.
 */
async function refuseConnection({ raw, headers }: FastifyRequest, reply: FastifyReply): Promise<never> {
  const isSmall = headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) <= PIECE_BYTES;
  if (isSmall) {
    await new Promise((resolve) => finished(raw.resume(), resolve));
    reply.raw.shouldKeepAlive = false;
  }
  throw noMemoryFor('another connection');
}

function send(reply: FastifyReply, answer: unknown, memory: CallMemory): FastifyReply {
  if (answer instanceof TaggedResponse) {
    if (answer.tag !== null) void reply.header('etag', answer.tag);
    return answer.content === null ? reply.code(304).send() : send(reply, answer.content, memory);
  }
  const { type, body } =
    answer instanceof RawResponse ? answer : { type: 'application/json; charset=utf-8', body: JSON.stringify(answer) };
  void reply.type(type);
  const { socket } = reply.request.raw;
  if ('encrypted' in socket) sliceWrites(socket, memory.writeSliceBytes);
  // Without this header, nginx holds a stream back until its buffer is full.
  if (body instanceof Readable) return reply.header('x-accel-buffering', 'no').send(body);
  memory.sending(body.length);
  if (body.length <= PIECE_BYTES || reply.request.method === 'HEAD') return reply.send(body);
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  reply.raw.once('finish', () => returnBuffer(bytes));
  return reply.header('content-length', bytes.length).send(Readable.from(piecesOf(bytes)));
}

/** All APIs of a process share the compiled schemas. */
const validator = new RequestValidator();

/** The stages of every request, in order: access control, validation, idempotency key check, guards, handler. */
class Pipeline {
  readonly #context: ApiContext;
  readonly #authenticator: Authenticator;
  readonly #watchdog: ReadinessWatchdog;
  readonly #waitingWatchdog: ReadinessWatchdog;
  readonly #connections = new CertifiedConnections();
  readonly #idempotency = new IdempotencyCache();
  readonly #callers = new WeakMap<FastifyRequest, Pick<Call, 'caller' | 'guard' | 'held' | 'memory'>>();

  /** The requests that arrived before the node had started, and so before the policy in its log was in force. */
  readonly #early = new WeakSet<FastifyRequest>();

  constructor(context: ApiContext, authenticator: Authenticator) {
    this.#context = context;
    this.#authenticator = authenticator;
    const unreadiness = (): Unreadiness | null => context.nodeOrNull()?.unreadiness ?? null;
    this.#watchdog = new ReadinessWatchdog(unreadiness, PATIENCE.call);
    this.#waitingWatchdog = new ReadinessWatchdog(unreadiness, PATIENCE.waitingCall);
  }

  admit(request: FastifyRequest, reply: FastifyReply, operation: Operation): Call['caller'] {
    const { headers, ip, socket } = request;
    const caller = this.#authenticator.admit({ headers, address: ip, socket }, operation.highestRole ?? operation.role);
    this.#connections.watch(socket);
    const access = this.#authenticator.guardOf(caller, ip);
    const needed = operation.anyKeyAction === true ? access.anyKeyAccess() : permissionsOf(operation);
    const admitted = { caller, guard: access, held: [...needed] };
    const isEarly = this.#authenticator.hasPolicy && this.#context.nodeOrNull() === null;
    if (isEarly) this.#early.add(request);
    // A denial would be final for the client, though the cluster's policy may allow the request.
    if (!isEarly || !needsNode(operation)) admitted.guard.require(admitted.held);
    const memory = new CallMemory(
      this.#context.memory,
      operation.role === null ? ANONYMOUS.calls : caller.name,
      reply.raw,
    );
    this.#callers.set(request, { ...admitted, memory });
    return caller;
  }

  memoryOf(request: FastifyRequest): CallMemory {
    return this.#callers.get(request)!.memory;
  }

  async answer(request: FastifyRequest, id: OperationId, operation: Operation, handler: Handler): Promise<unknown> {
    const { headers, body, socket } = request;
    const admitted = this.#callers.get(request)!;
    const { caller } = admitted;
    const parameters = parametersOf(request, operation);
    await validator.parameters(id, operation, parameters);
    await validator.body(operation, body);
    const idempotencyKey = keyOf(headers['idempotency-key'], operation);
    const call: Call = {
      operation: id,
      ...admitted,
      address: request.ip,
      parameters,
      body,
      preconditions: preconditionsOf(headers, operation),
      idempotencyKey,
      once: (write) => (idempotencyKey === null ? write() : this.#idempotency.once(caller, idempotencyKey, write)),
      lastEventId: headers['last-event-id']?.toString() ?? null,
      trace: traceOf(request),
      wantsStream: wantsStream(request),
    };
    if (this.#early.has(request) && needsNode(operation) && this.#context.nodeOrNull() === null)
      throw new HyperSyncError(codes.nodeNotReady, 'The node is starting.');
    // The policy may have changed, or the certificate may have been revoked, while the body arrived.
    this.#connections.requireAccepted(socket);
    if (body !== undefined || this.#early.has(request)) admitted.guard.require(admitted.held);
    if (isForApplications(operation)) this.#context.nodeOrNull()?.requireRaised();
    if (idempotencyKey !== null && operation.idempotent === 'cluster')
      requireRecognizedRetries(this.#context.nodeOrNull());
    if (idempotencyKey !== null) this.#idempotency.register(caller, idempotencyKey, requestOf(call));
    guard(operation, call, this.#context);
    const perform = async (): Promise<unknown> => {
      const result = await handler(call, this.#context);
      this.#connections.monitor(socket, result);
      // A long poll would return what was written after the refusal.
      if (operation.method === 'GET') this.#connections.requireAccepted(socket);
      return monitored(result, call);
    };
    const watchdog = 'timeoutMs' in parameters ? this.#waitingWatchdog : this.#watchdog;
    const isCached = idempotencyKey !== null && operation.idempotent !== 'cluster';
    // The cache must get the real outcome, also of a call that the watchdog gives up.
    const answer = isCached ? this.#idempotency.answer(caller, idempotencyKey, perform) : perform();
    if (isStreaming(operation)) return answer;
    return operation.errors?.includes(codes.noQuorum) === true ? watchdog.guard(answer) : answer;
  }
}

/** The actions with which an operator inspects a cluster, changes its members and saves a member's own copy. */
const OPERATOR_ACTIONS: readonly string[] = [
  'cluster:read',
  'cluster:admin',
  'access:admin',
  'metrics:read',
  'backup:read',
];

function isForApplications({ action, anyKeyAction }: Operation): boolean {
  return anyKeyAction === true || (action !== undefined && !OPERATOR_ACTIONS.includes(action));
}

/** Cuts off a streamed response, such as a watch or a backup, as soon as the policy no longer allows it. */
function monitored(answer: unknown, call: Call): unknown {
  const body = answer instanceof RawResponse ? answer.body : null;
  if (!(body instanceof Readable)) return answer;
  try {
    // The policy may have changed while the handler ran.
    call.guard.require(call.held);
  } catch (thrown) {
    body.destroy();
    throw thrown;
  }
  const release = call.guard.monitor(call.held, () => body.destroy());
  body.once('close', release);
  return answer;
}

/** Whether the operation fails until the node has started. The selection of a mechanism is what starts it. */
function needsNode(operation: Operation): boolean {
  return operation !== OPERATIONS.selectMechanism && errorsOf(operation).includes(codes.nodeNotReady);
}

function wantsStream({ headers }: FastifyRequest): boolean {
  return headers.accept?.includes('text/event-stream') === true;
}

function isStreaming({ answers }: Operation): boolean {
  return Object.values(answers).some(({ stream }) => stream !== undefined);
}

/** Converts the path template of an operation to Fastify's syntax. */
function routeOf(operation: Operation): string {
  const rest = restParameterOf(operation);
  return operation.path.replaceAll(/\{(\w+)\}/g, (_, name: string) => (name === rest ? '*' : `:${name}`));
}

function parametersOf({ query, params }: FastifyRequest, operation: Operation): Record<string, string> {
  const { '*': rest = '', ...named } = params as Record<string, string>;
  const name = restParameterOf(operation);
  const inPath = { ...named, ...(name === undefined ? {} : { [name]: rest }) };
  const twice = Object.keys(inPath).find((one) => Object.hasOwn(query as object, one));
  if (twice === undefined) return { ...(query as object), ...inPath };
  throw new HyperSyncError(codes.invalidRequest, `The request URL has "${twice}" both in its path and in its query.`, {
    hint: 'Remove the parameter from the query.',
  });
}

function traceOf({ headers: { traceparent, tracestate } }: FastifyRequest): Call['trace'] {
  return {
    ...(traceparent === undefined ? {} : { traceparent: String(traceparent) }),
    ...(tracestate === undefined ? {} : { tracestate: String(tracestate) }),
  };
}

function keyOf(key: string | string[] | undefined, operation: Operation): string | null {
  if (key === undefined) return null;
  if (operation.idempotent === undefined) {
    const isSafeToRepeat =
      operation.method === 'GET' || operation.role === 'read' || operation === OPERATIONS.keepLeaseAlive;
    if (isSafeToRepeat) return null;
    throw cannotRecognizeRetry(`${operation.method} ${operation.path}`);
  }
  if (typeof key === 'string' && /^[\x21-\x7e]{1,255}$/.test(key)) return key;
  throw new HyperSyncError(
    codes.invalidRequest,
    'The Idempotency-Key must consist of 1 to 255 visible ASCII characters.',
  );
}

function refuse(reply: FastifyReply, thrown: unknown, logger: ApiLogger): FastifyReply {
  const error = errorOf(thrown);
  const problem = problemOf(error);
  if (error.code === codes.unexpected)
    logger.error({ code: error.code, error: error.message }, 'An API request failed with an unexpected error.');
  if (problem.status === 401) void reply.header('www-authenticate', 'Bearer realm="hypersync"');
  if (problem.status === 503 || problem.status === 429) void reply.header('retry-after', '1');
  // Fastify closes the connection after an unread body, and a client that is still sending would miss the refusal.
  if (problem.status === 429) void reply.removeHeader('connection');
  return reply.code(problem.status).type('application/problem+json; charset=utf-8').send(JSON.stringify(problem));
}
