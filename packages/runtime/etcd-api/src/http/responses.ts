/** @file The forms of etcd's HTTP responses. */
import { STATUS_CODES } from 'node:http';
import { status } from '@grpc/grpc-js';

/** What responses in HTTP/1.1 and HTTP/2 have in common. */
export interface HttpResponse {
  statusCode: number;
  setHeader(name: string, value: string | number): unknown;
  write(text: string, taken: () => void): unknown;
  cork(): void;
  uncork(): void;
  end(text: string): unknown;
  destroy(error: Error): unknown;
  once(event: 'close', listener: () => void): unknown;
}

export const JSON_TYPE = 'application/json';
export const TEXT_TYPE = 'text/plain; charset=utf-8';

/** A complete response. */
export interface HttpAnswer {
  readonly statusCode: number;
  readonly type: string;
  readonly body: string;
}

/** Sends a complete response. */
export function respond(response: HttpResponse, { statusCode, type, body }: HttpAnswer): void {
  response.statusCode = statusCode;
  response.setHeader('content-type', type);
  response.setHeader('content-length', Buffer.byteLength(body));
  response.setHeader('x-content-type-options', 'nosniff');
  response.end(body);
}

/** Returns a response in plain text, by default with the name of its status. */
export function plainAnswer(statusCode: number, text = STATUS_CODES[statusCode]): HttpAnswer {
  return { statusCode, type: TEXT_TYPE, body: `${text}\n` };
}

const HTTP_STATUSES: Partial<Record<status, number>> = {
  [status.CANCELLED]: 408,
  [status.INVALID_ARGUMENT]: 400,
  [status.DEADLINE_EXCEEDED]: 504,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.PERMISSION_DENIED]: 403,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.FAILED_PRECONDITION]: 400,
  [status.ABORTED]: 409,
  [status.OUT_OF_RANGE]: 400,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
  [status.UNAUTHENTICATED]: 401,
};

/** Returns the response for a call that has failed. In a stream of responses, the error has another form. */
export function errorAnswer(code: status, message: string, { isStream } = { isStream: false }): HttpAnswer {
  const statusCode = HTTP_STATUSES[code] ?? 500;
  const inStream = { grpc_code: code, http_code: statusCode, message, http_status: STATUS_CODES[statusCode] };
  const body = isStream
    ? `${JSON.stringify({ error: inStream })}\n`
    : JSON.stringify({ error: message, message, code });
  return { statusCode, type: JSON_TYPE, body };
}
