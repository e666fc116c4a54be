import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const plain = (type: string, description: string) => ({ 200: { description, schema: null, type } }) as const;

/** The node as a program: what it is, how it is, what it can be asked. */
export const NODE = {
  getInstallation: {
    method: 'GET',
    path: '/v1/node',
    tag: 'node',
    summary: 'What is installed, and who vouched for it',
    role: 'read',
    answers: { 200: { description: 'Also while the node starts.', schema: 'Installation' } },
  },
  livez: {
    method: 'GET',
    path: '/livez',
    tag: 'node',
    summary: 'Whether the process works; restart it if not',
    role: null,
    answers: { 200: { description: 'It does, with or without a quorum.', schema: 'Health' } },
  },
  startupz: {
    method: 'GET',
    path: '/startupz',
    tag: 'node',
    summary: 'Whether the node has started',
    role: null,
    answers: { 200: { description: 'It has.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  readyz: {
    method: 'GET',
    path: '/readyz',
    tag: 'node',
    summary: 'Whether requests should be sent here',
    role: null,
    answers: { 200: { description: 'They should.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  leaderz: {
    method: 'GET',
    path: '/leaderz',
    tag: 'node',
    summary: 'Whether this node leads: for balancers that send writes to the leader',
    role: null,
    answers: { 200: { description: 'It does.', schema: 'Health' } },
    errors: [codes.nodeNotReady],
  },
  getMetrics: {
    method: 'GET',
    path: '/metrics',
    tag: 'node',
    summary: 'Metrics for Prometheus',
    role: 'read',
    answers: plain('text/plain', 'In the text format, version 0.0.4.'),
  },
  explainError: {
    method: 'GET',
    path: '/errors/{code}',
    tag: 'node',
    summary: 'What a code means: where the type of a problem leads',
    role: null,
    parameters: {
      code: {
        in: 'path',
        description: 'HS-nnnn.',
        schema: { type: 'string', maxLength: 16 },
        example: codes.requestTimeout,
      },
    },
    answers: { 200: { description: 'Why it happens, and what to do.', schema: 'ErrorInfo' } },
  },
  getOpenApi: {
    method: 'GET',
    path: '/openapi.json',
    tag: 'node',
    summary: 'This document: OpenAPI 3.1',
    role: null,
    answers: plain('application/json', 'JSON Schema 2020-12.'),
  },
  getOpenApi30: {
    method: 'GET',
    path: '/openapi-3.0.json',
    tag: 'node',
    summary: 'The same for tools that know only OpenAPI 3.0',
    role: null,
    answers: plain('application/json', 'Derived from the other.'),
  },
} as const satisfies Readonly<Record<string, Operation>>;
