import { codes, errorFrom, HyperSyncError, isHyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Log } from '../protocol/log.ts';
import { PROBLEM_TYPE, problemOf } from '../protocol/problem.ts';
import type { Role } from '../role/role.ts';
import { DeployAuthenticator, nonceUsed, type DeployAuthOptions, type ReceivedRequest } from './deploy-auth.ts';
import type { DeployPatch } from './deploy-request.ts';
import type { AgentHandover } from './handover.ts';

/** What the deploy routes need from the federation agent. */
export interface DeployRouteOptions extends DeployAuthOptions {
  readonly role: Role;
  readonly handover: Pick<AgentHandover, 'deploy' | 'remove' | 'recordNonce'>;
  readonly log: Log;
}

/** Adds `POST /deploy` and `DELETE /deploy/NAME`. Their body parser and error handler affect no other route. */
export function addDeployRoute(app: FastifyInstance, options: DeployRouteOptions): void {
  const authenticator = new DeployAuthenticator(options);
  const authenticate = async (request: ReceivedRequest): Promise<void> => {
    const nonce = authenticator.authenticate(request);
    if (nonce !== null && !(await options.handover.recordNonce(nonce))) throw nonceUsed();
  };
  const limits = { bodyLimit: LIMITS.deployBytes };
  void app.register(async (scope) => {
    // A signature covers the bytes as sent. Any content type is read as JSON, so that `curl -d` works.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
    scope.setErrorHandler((thrown, request, reply) => refuse(reply, errorOf(thrown), request.ip, options));
    scope.post<{ Body: Buffer | undefined }>('/deploy', limits, async (request, reply) => {
      const { method, url, headers, body = Buffer.alloc(0) } = request;
      await authenticate({ method, target: url, headers, body });
      return send(reply, 200, 'application/json', await options.handover.deploy(parseBody(body)));
    });
    scope.delete<{ Body: Buffer | undefined; Params: { name: string } }>(
      '/deploy/:name',
      limits,
      async (request, reply) => {
        const { method, url, headers, params, body = Buffer.alloc(0) } = request;
        await authenticate({ method, target: url, headers, body, name: params.name });
        return send(reply, 200, 'application/json', await options.handover.remove(params.name));
      },
    );
  });
}

/** Parses the JSON, which the handover validates. The parser's message is dropped because it may quote a secret. */
function parseBody(body: Buffer): DeployPatch {
  try {
    return parseJson(body, { maxBytes: LIMITS.deployBytes, maxDepth: 8, source: 'body' }) as unknown as DeployPatch;
  } catch (cause) {
    const message = 'The deploy request is not valid JSON in UTF-8, repeats a key, or is nested too deeply.';
    throw new HyperSyncError(codes.invalidDeployRequest, message, { cause });
  }
}

function errorOf(thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { statusCode = 500, message } = thrown as Error & { statusCode?: number };
  if (statusCode === 413)
    return new HyperSyncError(codes.limitExceeded, `The deploy request exceeds ${LIMITS.deployBytes} bytes.`);
  if (statusCode < 500) return new HyperSyncError(codes.invalidDeployRequest, `The request is malformed: ${message}.`);
  return errorFrom(thrown);
}

function refuse(
  reply: FastifyReply,
  error: HyperSyncError,
  from: string,
  { role, log }: DeployRouteOptions,
): FastifyReply {
  const { code, message, httpStatus: status } = error;
  if (code === codes.notFederationLeader) {
    return send(reply, status, 'application/json', {
      status: 'not-leader',
      reason: message,
      leader: role.leaderId(),
      leaderAddress: role.leaderAddress(),
      code,
    });
  }
  if (status === 401) {
    log('warn', 'Refused an unauthenticated deploy request.', { from, reason: message });
    void reply.header('www-authenticate', 'Bearer realm="hypersync"');
  }
  if (status === 429 || status === 503) void reply.header('retry-after', '1');
  if (code === codes.unexpected) log('error', 'A deploy request failed unexpectedly.', { from, error: message });
  return send(reply, status, PROBLEM_TYPE, problemOf(error));
}

function send(reply: FastifyReply, status: number, type: string, body: object): FastifyReply {
  return reply.code(status).type(`${type}; charset=utf-8`).send(JSON.stringify(body));
}
