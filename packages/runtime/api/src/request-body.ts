/** @file Reads the JSON body of a request, within the limits of its operation and of the memory. */
import type { IncomingMessage } from 'node:http';
import { checkNumbers, codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import { CountedBody, overheadOfJson, type Intake } from '@hypersync/network/server';
import type { FastifyRequest } from 'fastify';
import type { ApiContext } from './call.ts';
import { bodyLimitsOf, type BodyLimits } from './contract/body-limits.ts';
import type { Operation } from './contract/operation.ts';

function limitsOf(operation: Operation, context: ApiContext): BodyLimits {
  return bodyLimitsOf(operation, context.nodeOrNull()?.store.limits.requestBytes);
}

/**
 * @throws HS-1008 if a request announces too large a body, which then need not be held in memory.
 * @throws HS-2306 if a GET announces a body, which Fastify would not read.
 */
export function checkBodyLength({ headers }: FastifyRequest, operation: Operation, context: ApiContext): void {
  const length = Number(headers['content-length'] ?? 0);
  if (operation.method === 'GET' && length > 0)
    throw new HyperSyncError(codes.invalidRequest, `GET ${operation.path} takes no body.`, {
      hint: 'Send no body, and put the parameters in the URL.',
    });
  if (length <= LIMITS.requestBytes) return;
  const { maxBytes } = limitsOf(operation, context);
  if (length > maxBytes) throw tooLarge(operation, maxBytes);
}

function tooLarge(operation: Operation, maxBytes: number): HyperSyncError {
  const message = `The request body exceeds the limit of ${maxBytes} bytes.`;
  const hint =
    'Store less, or send text that needs many escapes as base64. An operator can raise the limit with hypersync quota set --request-size.';
  return new HyperSyncError(codes.limitExceeded, message, operation.body?.carries === undefined ? {} : { hint });
}

/**
 * Reads and parses the body of a request, and returns undefined if it is empty. The operation comes from the `config`
 * of the route.
 */
export async function readBody(
  request: FastifyRequest,
  intake: Intake,
  context: ApiContext,
): Promise<JsonValue | undefined> {
  const { operation } = request.routeOptions.config as { readonly operation?: Operation };
  if (operation === undefined) return undefined;
  const limits = limitsOf(operation, context);
  const chunks = await receive(request.raw, intake, limits.maxBytes);
  if (chunks === null) throw tooLarge(operation, limits.maxBytes);
  const body = Buffer.concat(chunks.splice(0));
  // Some clients name a content type on every request, also on a DELETE without a body.
  if (body.length === 0) return undefined;
  await intake.admit(body.length, overheadOfJson(body));
  if (request.socket.destroyed) throw cutOff();
  const source = 'The request body';
  const json = parseJson(body, { ...limits, source });
  checkNumbers(body, source);
  return json;
}

const cutOff = (): HyperSyncError =>
  new HyperSyncError(codes.invalidRequest, 'The connection closed before the request was read.');

/** Returns the chunks of a body, or null if the body is too long. Then, or after an error, the rest is discarded. */
function receive(request: IncomingMessage, intake: Intake, maxBytes: number): Promise<Buffer[] | null> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer[] | null>();
  const chunks: Buffer[] = [];
  let waiting: Promise<unknown> | null = null;
  const drop = (): void => {
    chunks.length = 0;
    intake.close();
    request.off('data', add).resume();
  };
  const fail = (error: unknown): void => {
    drop();
    reject(error);
  };
  const counted = new CountedBody(intake, Number(request.headers['content-length'] ?? maxBytes), fail);
  const add = (chunk: Buffer): void => {
    if (counted.length + chunk.length > maxBytes) {
      drop();
      return resolve(null);
    }
    chunks.push(chunk);
    try {
      waiting = counted.add(chunk.length)?.then(() => request.resume()) ?? null;
      if (waiting !== null) request.pause();
    } catch (thrown) {
      fail(thrown);
    }
  };
  request.on('data', add);
  // A stream that is paused by its last chunk still ends.
  request.once('end', () => resolve(waiting?.then(() => chunks) ?? chunks));
  request.once('error', () => fail(cutOff()));
  return promise;
}
