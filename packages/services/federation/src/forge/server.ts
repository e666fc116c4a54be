import { codes, errorFrom, HyperSyncError, isHyperSyncError, LIMITS, parseJson, type Clock } from '@hypersync/base';
import { addPages } from '@hypersync/web';
import { createHttpServer } from '@hypersync/http-server';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { PAGE_FILES } from '../generated/view-files.ts';
import { isLocalName, isProxied } from '../protocol/local-request.ts';
import type { Log } from '../protocol/log.ts';
import type {
  AgentIdentity,
  ConsensusReport,
  DeploymentQuery,
  DeploymentWrite,
  FederationStatus,
  Heartbeat,
  HistoryQuery,
  SwitchoverRequest,
  WorkloadReport,
} from '../protocol/messages.ts';
import { PROBLEM_TYPE, problemOf } from '../protocol/problem.ts';
import { answerContent, HEADERS } from '../protocol/signing.ts';
import type { Authenticator, Sender } from './authenticate.ts';
import { OPERATIONS, type Operation } from './contract.ts';
import type { LeaseIssuer } from './lease-issuer.ts';
import type { LedgerForwarder } from './ledger.ts';
import type { ForgeMetrics } from './metrics.ts';
import { openApiDocument } from './open-api.ts';
import type { Resolver } from './resolver.ts';
import { conform, type Schema } from './schema.ts';
import type { ForgeStore } from './store.ts';

/** The parts of the forge that its HTTP server uses. */
export interface ServerDeps {
  readonly host: string;
  readonly publicStatus: boolean;
  readonly tls: { readonly cert: string; readonly key: string } | undefined;
  readonly authenticator: Authenticator;
  readonly resolver: Resolver;
  readonly store: ForgeStore;
  readonly issuer: LeaseIssuer;
  readonly ledger: LedgerForwarder | null;
  readonly metrics: ForgeMetrics;
  readonly clock: Clock;
  readonly log: Log;
}

/** Takes the validated body or query of its operation. */
type Handler = (input: never, isSigned: boolean) => object | Promise<object>;

const REQUEST_TIMEOUT_MS = 10_000;
/** Anyone can cause a refusal, so each error code is logged at most this often. The metric counts them all. */
const REFUSAL_LOG_INTERVAL_MS = 10_000;
const BODY_LIMITS = { maxDepth: 8, source: 'Request body' };
/** The operations whose answers name no agent, container or image. */
const PUBLIC_OPERATIONS: ReadonlySet<string> = new Set<keyof typeof OPERATIONS>(['keys', 'health']);

/** Creates the forge's HTTP server. */
export function createServer(deps: ServerDeps): FastifyInstance {
  const { tls, authenticator, resolver, store, metrics } = deps;
  const senders = new WeakMap<FastifyRequest, Sender>();
  const noteRefusal = refusalLog(deps);
  const refuse = (thrown: unknown, request: FastifyRequest, reply: FastifyReply): void => {
    const error = errorOf(thrown, request);
    noteRefusal(error, request.ip);
    send(reply, error.httpStatus, problemOf(error), senders.get(request));
  };
  const app = createHttpServer({
    tls,
    bodyLimit: LIMITS.federationMessageBytes,
    requestTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: true,
    return503OnClosing: false,
    frameworkErrors: refuse,
  });
  // The signature covers the bytes as sent, so they are parsed only after it has been verified.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
  app.setErrorHandler(refuse);
  app.setNotFoundHandler(({ method }) => {
    throw new HyperSyncError(codes.routeNotFound, `The forge has no ${method} route at this path.`);
  });

  for (const [id, handle] of Object.entries(handlers(deps))) {
    const operation: Operation = OPERATIONS[id as keyof typeof OPERATIONS];
    const bodyLimit = operation.maxBodyBytes ?? LIMITS.federationMessageBytes;
    app[operation.body === undefined ? 'get' : 'post'](operation.path, { bodyLimit }, async (request, reply) => {
      const body = (request.body as Buffer | undefined) ?? Buffer.alloc(0);
      const isSigned = operation.body !== undefined || HEADERS.signature in request.headers;
      if (isSigned) {
        const sender = authenticator.verify(request, body);
        senders.set(request, sender);
        authenticator.admit(sender);
      } else if (!PUBLIC_OPERATIONS.has(id)) checkUnsignedRead(deps, request);
      const answer = await handle(inputOf(operation, request, body) as never, isSigned);
      await store.durable();
      return send(reply, 200, answer, senders.get(request));
    });
  }
  app.get('/openapi.json', (_request, reply) => send(reply, 200, openApiDocument()));
  app.get('/metrics', async (_request, reply) => {
    const text = await metrics.render(resolver.current(), store.pending);
    await store.durable();
    return reply.type(metrics.contentType).send(text);
  });
  addPages(app, PAGE_FILES);
  return app;
}

/** @throws HS-2501 if the request may come from another host, unless the operator has made the status public. */
function checkUnsignedRead({ host, publicStatus }: ServerDeps, request: FastifyRequest): void {
  if (publicStatus || (isLocalName(host) && isLocalName(request.hostname) && !isProxied(request))) return;
  throw new HyperSyncError(
    codes.signatureRejected,
    'This forge shows its agents and containers only to signed requests.',
    {
      hint: 'Run hypersync federation status with DOMINION_SEAL set. To show them to anyone who can connect, start the forge with --public-status true.',
    },
  );
}

function handlers({ resolver, store, issuer, ledger, clock }: ServerDeps): Record<keyof typeof OPERATIONS, Handler> {
  return {
    heartbeat: (heartbeat: Heartbeat) => resolver.heartbeat(heartbeat),
    report: (report: ConsensusReport) => resolver.report(report),
    leave: (identity: AgentIdentity) => resolver.leave(identity),
    switchover: (request: SwitchoverRequest) => resolver.switchover(request),
    workload: (report: WorkloadReport) => resolver.recordWorkload(report),
    listDeployments: (query: DeploymentQuery) => store.deployments.list(query),
    writeDeployment: (write: DeploymentWrite) => resolver.writeDeployment(write),
    leader: ({ nodeId, instanceId, ...rest }: AgentIdentity, isSigned) =>
      resolver.leader(isSigned ? { ...rest, nodeId, instanceId } : rest),
    status: ({ environment }: { environment?: string }): FederationStatus => ({
      now: new Date(clock.now()).toISOString(),
      environments: resolver.status(environment),
      ledger: ledger && { pending: store.pending, lastError: ledger.lastError },
    }),
    history: (query: HistoryQuery) => {
      resolver.current();
      return { entries: store.history(query) };
    },
    keys: () => issuer.keys,
    health: () => ({ status: 'ok' }),
  };
}

const QUERY_SCHEMAS = new Map(
  Object.values<Operation>(OPERATIONS).map((operation): [Operation, Schema] => [
    operation,
    { type: 'object', properties: operation.query ?? {} },
  ]),
);

function inputOf(operation: Operation, request: FastifyRequest, body: Buffer): unknown {
  const { body: schema, query: properties = {}, maxBodyBytes: maxBytes = LIMITS.federationMessageBytes } = operation;
  if (schema !== undefined) return conform(parseJson(body, { ...BODY_LIMITS, maxBytes }), schema, 'body');
  const parameters = Object.entries(request.query as Record<string, string | string[]>).map(([name, value]) => {
    const isNumber = properties[name]?.type === 'integer' && /^\d+$/.test(String(value));
    return [name, isNumber ? Number(value) : value];
  });
  return conform(Object.fromEntries(parameters), QUERY_SCHEMAS.get(operation)!, 'query');
}

/** Sends JSON, and signs it if the request was signed. */
function send(reply: FastifyReply, status: number, answer: object, sender?: Sender): FastifyReply {
  const body = Buffer.from(JSON.stringify(answer));
  if (sender !== undefined) reply.header(HEADERS.signature, sender.sign(answerContent(status, sender.nonce, body)));
  return reply
    .code(status)
    .headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' })
    .type(status === 200 ? 'application/json' : PROBLEM_TYPE)
    .send(body);
}

/**
 * Converts a thrown value to the error for the caller, including the errors that Fastify raises before a handler runs.
 */
function errorOf(thrown: unknown, request: FastifyRequest): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { statusCode = 500 } = thrown as { statusCode?: number };
  if (statusCode === 413) {
    const message = `The request body exceeds the limit of ${request.routeOptions.bodyLimit} bytes.`;
    return new HyperSyncError(codes.messageTooLarge, message);
  }
  if (statusCode >= 500) return errorFrom(thrown);
  return new HyperSyncError(codes.invalidRequest, "The request's path, length or content type is malformed.");
}

function refusalLog({ metrics, clock, log }: ServerDeps): (error: HyperSyncError, from: string) => void {
  const loggedAt = new Map<string, number>();
  return ({ code, message }, from) => {
    metrics.refused(code);
    if (code === codes.routeNotFound) return;
    if (Math.abs(clock.now() - (loggedAt.get(code) ?? -Infinity)) < REFUSAL_LOG_INTERVAL_MS) return;
    loggedAt.set(code, clock.now());
    log(code === codes.unexpected ? 'error' : 'warn', 'A request was refused.', { code, reason: message, from });
  };
}
