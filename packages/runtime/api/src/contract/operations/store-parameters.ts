/** @file Parameters and errors that several data operations have. */
import { codes, LIMITS } from '@hypersync/base';
import type { Parameter, Schema } from '../operation.ts';

type Parameters = Readonly<Record<string, Parameter>>;

/** The errors of every request that needs the cluster. */
export const CALL_ERRORS = [
  codes.limitExceeded,
  codes.requestTimeout,
  codes.noQuorum,
  codes.operationRejected,
  codes.unsupportedOperation,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.nodeNotInCluster,
  codes.nodeNotReady,
  codes.sessionLost,
] as const;

export const READ_ERRORS = [
  ...CALL_ERRORS,
  codes.invalidStoreRequest,
  codes.revisionCompacted,
  codes.futureRevision,
] as const;

export const WRITE_ERRORS = [...CALL_ERRORS, codes.invalidStoreRequest, codes.writeOutcomeUnknown] as const;

/** Returns the schema of a positive integer. */
export const positive = (maximum = Number.MAX_SAFE_INTEGER): Schema => ({ type: 'integer', minimum: 1, maximum });

/** Returns a boolean query parameter. */
export const option = (description: string): Parameter => ({ in: 'query', description, schema: { type: 'boolean' } });

const bound = (description: string): Parameter => ({ in: 'query', description, schema: { type: 'string' } });

export const KEY_ENCODING: Parameters = {
  keyEncoding: {
    in: 'query',
    description:
      'How the keys in this URL are written. Use `base64url` for keys that are not UTF-8. Defaults to `text`.',
    schema: { type: 'string', enum: ['text', 'base64url'] },
  },
};

export const KEY_IN_PATH: Parameters = {
  key: {
    in: 'path',
    description: `The key, of at most ${LIMITS.storeKeyBytes} bytes. Slashes in it need not be percent-encoded.`,
    spansSegments: true,
    schema: { type: 'string' },
    example: 'color',
  },
  ...KEY_ENCODING,
};

/** The parameters that select a key, a prefix or a range. */
export const RANGE: Parameters = {
  prefix: { ...bound('Selects the keys that start with this.'), example: 'services/' },
  key: bound('Selects one key, instead of `prefix`.'),
  from: bound('Selects the keys from this one on, in byte order, instead of `prefix`.'),
  to: bound('Selects the keys before this one, instead of `prefix`. It can be combined with `from`.'),
  ...KEY_ENCODING,
};

export const REVISION: Parameters = {
  revision: { in: 'query', description: 'Reads the state as it was at this revision.', schema: positive() },
};

export const TIMEOUT: Parameters = {
  timeoutMs: {
    in: 'query',
    description: 'Timeout including retries, in milliseconds. Defaults to 10,000.',
    schema: positive(60_000),
    example: 2000,
  },
};

export const RECEIPT: Parameters = {
  receipt: {
    in: 'query',
    description:
      'Demands a receipt that contains the request. `multi-signed` adds ML-DSA signatures. If the cluster cannot issue it, the answer is HS-2019 and nothing is written.',
    schema: { type: 'string', enum: ['signed', 'multi-signed'] },
  },
};

/** The parameters of every read. */
export const QUERY: Parameters = {
  level: {
    in: 'query',
    description: 'Consistency level. Defaults to the strongest that the mechanism supports.',
    schema: { type: 'string', enum: ['linearizable', 'lease', 'sequential', 'causal', 'eventual'] },
    example: 'linearizable',
  },
  ...TIMEOUT,
};

export const SESSION: Parameters = {
  session: {
    in: 'query',
    description:
      'Under causal consistency, the `session` of the previous response. The node catches up to it first, or answers HS-2063 if it names a lost write.',
    schema: { type: 'string' },
  },
};
