import { ERRORS, type ErrorCode } from '@hypersync/base';
import { EXAMPLES } from './examples.ts';
import { errorsOf, type Answer, type Operation, type Schema } from './operation.ts';
import { OPERATIONS } from './operations/index.ts';
import { SCHEMAS } from './schemas/index.ts';

const TAGS = {
  catalogue: 'The available tiers and mechanisms, whether installed or not.',
  cluster: 'Cluster status as seen by the queried node, mechanism selection and migration.',
  data: 'Write, read and watch the data of the cluster.',
  leases: 'Leases, which delete their keys unless they are kept alive.',
  'personal-data': 'Values that belong to a data subject, and can be erased from every copy.',
  node: 'Installation, health probes, metrics and error codes of the node.',
} as const;

/**
 * Returns the contract as OpenAPI 3.1, with JSON Schema 2020-12. Requests are validated against the same schema
 * objects.
 */
export function openApi31(): Schema {
  const paths: Record<string, Record<string, object>> = {};
  for (const [id, operation] of Object.entries(OPERATIONS) as [string, Operation][])
    (paths[operation.path] ??= {})[operation.method.toLowerCase()] = operationObject(id, operation);
  return {
    openapi: '3.1.1',
    info: {
      title: 'HyperSync',
      version: '1.0.0',
      description:
        'The REST API of a HyperSync node. Every error is an RFC 9457 problem document with a stable code, and its `type` links to an explanation on this server.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/' }],
    tags: Object.entries(TAGS).map(([name, description]) => ({ name, description })),
    security: [{ token: [] }, { certificate: [] }],
    paths,
    components: {
      schemas: SCHEMAS,
      examples: problemExamples(),
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description:
            'A token with the role read, write or admin. A node that listens on loopback can run without tokens.',
        },
        certificate: {
          type: 'mutualTLS',
          description:
            'A certificate issued by the CA of the cluster. A client certificate names its role; a member certificate has the admin role.',
        },
      },
    },
  };
}

function operationObject(operationId: string, operation: Operation): object {
  const { tag, summary, description, role, body, idempotent, conditional, answers } = operation;
  const needs = role === null ? 'Requires no authentication.' : `Requires the ${role} role.`;
  const parameters = [
    ...parameterObjects(operation),
    ...(idempotent === undefined ? [] : [IDEMPOTENCY_KEY]),
    ...(conditional === undefined ? [] : PRECONDITIONS),
  ];
  const isTagged = conditional !== undefined && operation.method !== 'DELETE';
  return {
    operationId,
    tags: [tag],
    summary,
    description: [description, needs].filter((text) => text !== undefined).join(' '),
    ...(role === null ? { security: [] } : {}),
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined
      ? {}
      : {
          requestBody: {
            required: true,
            content: { 'application/json': { schema: refTo(body.schema), example: body.example } },
          },
        }),
    responses: {
      ...Object.fromEntries(
        Object.entries(answers).map(([status, answer]) => [
          status,
          { ...answerObject(answer, EXAMPLES[operationId]), ...(isTagged && ETAG) },
        ]),
      ),
      ...(isTagged &&
        operation.method === 'GET' && { 304: { description: 'The key matches If-None-Match.', ...ETAG } }),
      ...problemObjects(errorsOf(operation)),
    },
  };
}

const IDEMPOTENCY_KEY = {
  name: 'Idempotency-Key',
  in: 'header',
  description:
    'Identifies a request across retries; a random UUID is suitable. A retry must use the same key, URL and body, except for `timeoutMs`. A proposal is deduplicated until 65,536 later operations have displaced it. A different request with a used key is rejected (HS-2310) by a node that remembers the first request, and executed by other nodes. A write of data with this header is refused (HS-2306) unless the mechanism has total order or is crdt.',
  schema: { type: 'string', minLength: 1, maxLength: 255 },
  example: '5f2b9c1e-6a0d-4f6e-9a39-0c1d5b7f1a11',
};

const ONE_KEY =
  'It applies to one key, not to a range. A conditional write needs total order and the right to read the key.';

const PRECONDITIONS = [
  {
    name: 'If-Match',
    in: 'header',
    description: `Carries out the request only if the key has one of these ETags, or for \`*\` any value. ${ONE_KEY}`,
    schema: { type: 'string' },
  },
  {
    name: 'If-None-Match',
    in: 'header',
    description: `Carries out the request only if the key has none of these ETags, or for \`*\` no value. ${ONE_KEY}`,
    schema: { type: 'string' },
  },
];

const ETAG = {
  headers: {
    ETag: {
      description:
        'For one key that has a value: its `modRevision` in double quotes. In a cluster without revisions, a read returns a digest of the value, and a write returns no ETag.',
      schema: { type: 'string' },
    },
  },
};

function parameterObjects({ parameters = {} }: Operation): readonly object[] {
  return Object.entries(parameters).map(([name, { in: place, description, schema, example }]) => ({
    name,
    in: place,
    description,
    required: place === 'path',
    schema,
    example,
  }));
}

function answerObject({ description, schema, type, stream, notices = [] }: Answer, example: unknown): object {
  const content = {
    ...(schema === null
      ? {}
      : { 'application/json': { schema: refTo(schema), ...(example === undefined ? {} : { example }) } }),
    ...(type === undefined ? {} : { [type]: { schema: { type: type === 'application/json' ? 'object' : 'string' } } }),
    ...(stream === undefined
      ? {}
      : {
          'text/event-stream': {
            schema: { description: 'The data of one event.', anyOf: [stream, ...notices].map(refTo) },
          },
        }),
  };
  return { description, content };
}

/** Returns one response object per HTTP status, listing the error codes that use it. */
function problemObjects(codes: readonly ErrorCode[]): Record<string, object> {
  const statuses = [...new Set(codes.map((code) => ERRORS[code].http))].sort((a, b) => a - b);
  return Object.fromEntries(
    statuses.map((status) => {
      const listed = codes.filter((code) => ERRORS[code].http === status);
      const examples = Object.fromEntries(listed.map((code) => [code, { $ref: `#/components/examples/${code}` }]));
      const description = listed.map((code) => `${code}: ${ERRORS[code].title}.`).join(' ');
      return [status, { description, content: { 'application/problem+json': { schema: refTo('Problem'), examples } } }];
    }),
  );
}

function problemExamples(): Record<string, object> {
  const codes = new Set((Object.values(OPERATIONS) as Operation[]).flatMap(errorsOf));
  return Object.fromEntries(
    [...codes].sort().map((code) => {
      const { title, http, cause, hint } = ERRORS[code];
      return [code, { value: { type: `/errors/${code}`, title, status: http, detail: cause, code, hint } }];
    }),
  );
}

const refTo = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
