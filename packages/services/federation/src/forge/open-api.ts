import { PROBLEM_TYPE } from '../protocol/problem.ts';
import { HEADERS } from '../protocol/signing.ts';
import { NONCE_PATTERN, TIMESTAMP_PATTERN } from './authenticate.ts';
import { OPERATIONS, PROBLEM, type Operation } from './contract.ts';
import type { Schema } from './schema.ts';

const SIGNATURE = `The first 32 hex characters of the HMAC-SHA256, keyed with the seal, of these lines, each ended by a \
line feed, and then the body: "hypersync-federation-v1", "request", the method, the path with its query, the timestamp \
and the nonce.`;

const content = (type: string, schema: Schema): object => ({ content: { [type]: { schema } } });

/** Returns the forge's OpenAPI 3.1 description. */
export function openApiDocument(): object {
  const described = Object.entries(OPERATIONS).map(([id, operation]) => [operation.path, pathItem(id, operation)]);
  return {
    openapi: '3.1.0',
    info: {
      title: 'HyperSync forge',
      version: '1',
      description: 'Tells the agents of a federation who leads, and records the history of leaders.',
    },
    paths: {
      ...Object.fromEntries(described),
      '/metrics': plainGet('metrics', 'Get the Prometheus metrics', content('text/plain', { type: 'string' })),
      '/openapi.json': plainGet('openApi', 'Get this document', content('application/json', { type: 'object' })),
    },
    components: {
      securitySchemes: { seal: { type: 'apiKey', in: 'header', name: HEADERS.signature, description: SIGNATURE } },
      responses: { Problem: { description: 'The request was refused.', ...content(PROBLEM_TYPE, PROBLEM) } },
    },
  };
}

function pathItem(operationId: string, { summary, body, query = {}, answer }: Operation): object {
  const isPost = body !== undefined;
  const header = (name: string, { source: pattern }: RegExp, description: string): object => {
    return { name, in: 'header', required: isPost, description, schema: { type: 'string', pattern } };
  };
  const signature = { description: 'Present if the request was signed.', schema: { type: 'string' } };
  return {
    [isPost ? 'post' : 'get']: {
      operationId,
      summary,
      security: isPost ? [{ seal: [] }] : [{}, { seal: [] }],
      parameters: [
        ...Object.entries(query).map(([name, schema]) => ({ name, in: 'query', schema })),
        header(HEADERS.timestamp, TIMESTAMP_PATTERN, "Unix seconds, within five minutes of the forge's clock."),
        header(HEADERS.nonce, NONCE_PATTERN, 'Random for each signed request.'),
      ],
      ...(isPost && { requestBody: { required: true, ...content('application/json', body) } }),
      responses: {
        200: { description: 'OK', headers: { [HEADERS.signature]: signature }, ...content('application/json', answer) },
        default: { $ref: '#/components/responses/Problem' },
      },
    },
  };
}

function plainGet(operationId: string, summary: string, answer: object): object {
  return { get: { operationId, summary, responses: { 200: { description: 'OK', ...answer } } } };
}
