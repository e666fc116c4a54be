import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const plain = (type: string, description: string) => ({ 200: { description, schema: null, type } }) as const;

/** Operations on the node process: installation, health probes, metrics and API descriptions. */
export const NODE = {
  getInstallation: {
    method: 'GET',
    path: '/v1/node',
    tag: 'node',
    summary: 'Get the installation and the signers of its plugins',
    role: 'read',
    action: 'cluster:read',
    answers: {
      200: { description: 'The installation. Also available while the node is starting.', schema: 'Installation' },
    },
  },
  livez: {
    method: 'GET',
    path: '/livez',
    tag: 'node',
    summary: 'Liveness probe: restart the process if it fails',
    role: null,
    answers: { 200: { description: 'The process is alive, with or without a quorum.', schema: 'Health' } },
  },
  startupz: {
    method: 'GET',
    path: '/startupz',
    tag: 'node',
    summary: 'Startup probe: check that the node has started',
    role: null,
    answers: { 200: { description: 'The node has started and is a member of its cluster.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  readyz: {
    method: 'GET',
    path: '/readyz',
    tag: 'node',
    summary: 'Readiness probe: check that the node can serve requests',
    role: null,
    answers: { 200: { description: 'The node is ready.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  leaderz: {
    method: 'GET',
    path: '/leaderz',
    tag: 'node',
    summary: 'Leader probe, for load balancers that send writes to the leader',
    role: null,
    answers: { 200: { description: 'This node is the leader.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  getMetrics: {
    method: 'GET',
    path: '/metrics',
    tag: 'node',
    summary: 'Get Prometheus metrics',
    role: 'read',
    action: 'metrics:read',
    answers: plain('text/plain', 'The metrics in the Prometheus text format, version 0.0.4.'),
  },
  explainError: {
    method: 'GET',
    path: '/errors/{code}',
    tag: 'node',
    summary: 'Explain an error code (the target of the `type` link in a problem)',
    role: null,
    parameters: {
      code: {
        in: 'path',
        description: 'Error code, of the form HS-nnnn.',
        schema: { type: 'string', maxLength: 16 },
        example: codes.requestTimeout,
      },
    },
    answers: { 200: { description: 'The cause of the error and its remedy.', schema: 'ErrorInfo' } },
  },
  getOpenApi: {
    method: 'GET',
    path: '/openapi.json',
    tag: 'node',
    summary: 'Get this API description as OpenAPI 3.1',
    role: null,
    answers: plain('application/json', 'The OpenAPI 3.1 document, with schemas in JSON Schema 2020-12.'),
  },
  getOpenApi30: {
    method: 'GET',
    path: '/openapi-3.0.json',
    tag: 'node',
    summary: 'Get this API description as OpenAPI 3.0',
    role: null,
    answers: plain('application/json', 'The OpenAPI 3.0 document, derived from the 3.1 document.'),
  },
} as const satisfies Readonly<Record<string, Operation>>;
