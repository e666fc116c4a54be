/** @file The request headers of gRPC's protocol. */
import type { IncomingHttpHeaders } from 'node:http2';
import { status } from '@grpc/grpc-js';

const TIMEOUT = /^(\d{1,8})([HMSmun])$/;
const TIMEOUT_UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** The answer to a request that is not a valid call. */
export interface Violation {
  readonly httpStatus: number;
  readonly code: status;
  readonly message: string;
}

/** Returns what is wrong with the headers of a call, with the statuses that Go's server uses, or null. */
export function findViolation(headers: IncomingHttpHeaders): Violation | null {
  if (!/^application\/grpc($|[+;])/.test(headers['content-type'] ?? ''))
    return { httpStatus: 415, code: status.INVALID_ARGUMENT, message: 'The content-type must be application/grpc.' };
  if (headers[':method'] !== 'POST')
    return { httpStatus: 405, code: status.INTERNAL, message: 'A gRPC call must use the method POST.' };
  const timeout = headers['grpc-timeout'];
  if (timeout !== undefined && !TIMEOUT.test(String(timeout)))
    return { httpStatus: 400, code: status.INTERNAL, message: 'The grpc-timeout header is malformed.' };
  return null;
}

/** Converts `grpc-timeout` to ms. Without a valid value, the call has no deadline. */
export function parseTimeout(header: string): number {
  if (header === '') return Number.POSITIVE_INFINITY;
  const [, amount, unit = ''] = TIMEOUT.exec(header) ?? [];
  const unitMs = TIMEOUT_UNIT_MS[unit];
  return unitMs === undefined ? Number.POSITIVE_INFINITY : Number(amount) * unitMs;
}
