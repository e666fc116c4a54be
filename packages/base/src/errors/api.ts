import type { ErrorTable } from './entry.ts';

/** HS-23xx: the REST API and reads of values. */
export const API_ERRORS = {
  'HS-2301': {
    title: 'Authentication required',
    cause: 'This API requires a bearer token or a client certificate, and the request had no valid one.',
    hint: 'Send "Authorization: Bearer <token>" with a token from the node\'s api_tokens_file, or present a client certificate from the cluster\'s administrator.',
    exit: 77,
    http: 401,
  },
  'HS-2302': {
    title: 'Permission denied',
    cause:
      'The access policy, or else the role of the token or certificate, does not allow this request. The roles are read, write and admin, and each includes the previous ones.',
    hint: 'Use a token or certificate that has the role named in the message.',
    exit: 77,
    http: 403,
  },
  'HS-2303': {
    title: 'Route not found',
    cause: 'The API has no route at this path.',
    hint: 'Request GET /openapi.json for a list of all routes with their parameters and responses.',
    exit: 64,
    http: 404,
  },
  'HS-2304': {
    title: 'Method not allowed',
    cause: 'The path exists but does not support this HTTP method.',
    hint: 'Use one of the methods in the Allow header.',
    exit: 64,
    http: 405,
  },
  'HS-2305': {
    title: 'Too many requests',
    cause:
      'The caller exceeded its limit on requests per second or on concurrent requests, or has used up its part of the memory of the node.',
    hint: 'Wait for the number of seconds in the Retry-After header, then retry. The request had no effect.',
    exit: 75,
    http: 429,
  },
  'HS-2306': {
    title: 'Invalid request',
    cause: 'A parameter or body field is missing, unknown, of the wrong type or out of range.',
    hint: 'Correct the field named in the message. GET /openapi.json returns the schema and an example.',
    exit: 64,
    http: 400,
  },
  'HS-2307': {
    title: 'Unsupported media type',
    cause: 'The content type of the request body is not application/json.',
    hint: 'Send JSON with the header "Content-Type: application/json".',
    exit: 64,
    http: 415,
  },
  'HS-2308': {
    title: 'Migration required',
    cause:
      'A mechanism can be selected only before the cluster is bootstrapped. This cluster is already running and has committed state.',
    hint: 'Run the migration given in the message. The cluster stays available while it migrates.',
    exit: 78,
    http: 409,
  },
  'HS-2309': {
    title: 'Mechanism is not included in the tier',
    cause: 'The mechanism requires a higher tier than the installed or requested one.',
    hint: 'Choose a mechanism in this tier, or move the cluster to the tier named in the message with hypersync upgrade --tier TIER.',
    exit: 77,
    http: 403,
  },
  'HS-2310': {
    title: 'Idempotency-Key was reused',
    cause:
      'The key, or the session and sequence number, was already used for a different request. It identifies one request and its retries.',
    hint: 'Use a new key, such as a random UUID, for each new request.',
    exit: 64,
    http: 422,
  },
  'HS-2311': {
    title: 'Node is not ready',
    cause: 'The node is starting, its mechanism is not running, or it cannot reach a quorum.',
    hint: 'The message gives the reason. Use another node, or try again later.',
    exit: 83,
    http: 503,
  },
  'HS-2312': {
    title: 'API would be exposed without protection',
    cause: 'The API is configured to listen on a non-loopback address without tokens or without TLS.',
    hint: 'Set api_tokens_file and enable TLS, or set api_address to a 127.0.0.1 address.',
    exit: 78,
    http: 500,
  },
  'HS-2313': {
    title: 'API cannot listen on its address',
    cause: 'The address is in use, does not belong to this machine, or requires privileges.',
    hint: 'Choose another api_address, or stop the process that uses the port.',
    exit: 69,
    http: 500,
  },
  'HS-2314': {
    title: 'Origin or Host not allowed',
    cause:
      'The request has the Origin of another site or, on an API without tokens, a Host other than localhost. These checks block cross-site requests and DNS rebinding.',
    hint: 'Use http://127.0.0.1 or http://localhost, or set api_tokens_file. A proxy must pass the Host header on. Non-browser clients should not send an Origin header.',
    exit: 77,
    http: 403,
  },
  'HS-2315': {
    title: 'Epoch is out of date',
    cause:
      'The request refers to an epoch that has ended, because the cluster has since been migrated or reconfigured.',
    hint: 'Check the cluster with hypersync status, and plan the change again if you still need it.',
    exit: 75,
    http: 409,
  },
  'HS-2316': {
    title: 'Key has no value',
    cause: 'The key was never written or has been deleted, and the read was run with --fail-if-missing.',
    hint: 'Check the spelling of the key, or write it with hypersync put.',
    exit: 66,
    http: 404,
  },
  'HS-2317': {
    title: 'Precondition failed',
    cause:
      'The key does not meet the If-Match or If-None-Match header of the request, usually because another client has written or deleted it.',
    hint: 'Nothing was changed. Read the key again, and if the request still applies, repeat it with the new ETag.',
    exit: 65,
    http: 412,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const API_CODES = {
  apiUnauthenticated: 'HS-2301',
  apiForbidden: 'HS-2302',
  routeNotFound: 'HS-2303',
  methodNotAllowed: 'HS-2304',
  rateLimited: 'HS-2305',
  invalidRequest: 'HS-2306',
  unsupportedMediaType: 'HS-2307',
  migrationRequired: 'HS-2308',
  mechanismNotInTier: 'HS-2309',
  idempotencyKeyReused: 'HS-2310',
  nodeNotReady: 'HS-2311',
  apiUnprotected: 'HS-2312',
  apiListenFailed: 'HS-2313',
  originNotAllowed: 'HS-2314',
  staleEpoch: 'HS-2315',
  keyHasNoValue: 'HS-2316',
  preconditionFailed: 'HS-2317',
} as const satisfies Record<string, keyof typeof API_ERRORS>;
