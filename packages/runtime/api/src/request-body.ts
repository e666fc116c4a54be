/** @file Parses the JSON body of a request, within the limits of its operation. */
import { codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import type { FastifyRequest } from 'fastify';
import type { ApiContext } from './call.ts';
import { bodyLimitsOf, type BodyLimits } from './contract/body-limits.ts';
import type { Operation } from './contract/operation.ts';

function limitsOf(operation: Operation, context: ApiContext): BodyLimits {
  return bodyLimitsOf(operation, context.nodeOrNull()?.store.limits.requestBytes);
}

/** @throws HS-1008 if a request announces too large a body, which then need not be held in memory. */
export function checkBodyLength({ headers }: FastifyRequest, operation: Operation, context: ApiContext): void {
  const length = Number(headers['content-length'] ?? 0);
  if (length <= LIMITS.requestBytes) return;
  const { maxBytes } = limitsOf(operation, context);
  if (length <= maxBytes) return;

  const message = `The request body exceeds the limit of ${maxBytes} bytes.`;
  const hint =
    'Store less, or send text that needs many escapes as base64. An operator can raise the limit with hypersync quota --request-size.';
  throw new HyperSyncError(codes.limitExceeded, message, operation.body?.carries === undefined ? {} : { hint });
}

/** The route must have its operation in its `config`. */
export function parseBody(request: FastifyRequest, body: Buffer, context: ApiContext): JsonValue | undefined {
  const { operation } = request.routeOptions.config as { readonly operation?: Operation };
  // Some clients name a content type on every request, also on a DELETE without a body.
  if (body.length === 0 || operation === undefined) return undefined;
  return parseJson(body, { ...limitsOf(operation, context), source: 'The request body' });
}
