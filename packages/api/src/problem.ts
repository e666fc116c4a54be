import { codes, ERRORS, errorFrom, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';

/** The body of every refusal (RFC 9457). */
export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: string;
  readonly hint: string;
  readonly details?: Readonly<Record<string, unknown>>;
}

/** What fastify throws before a handler runs, as ours. */
const FRAMEWORK: Readonly<Record<string, () => HyperSyncError>> = {
  FST_ERR_CTP_INVALID_MEDIA_TYPE: () =>
    new HyperSyncError(codes.unsupportedMediaType, 'The body is of another type than JSON.'),
  FST_ERR_CTP_BODY_TOO_LARGE: () =>
    new HyperSyncError(codes.limitExceeded, `The body has more than ${LIMITS.requestBytes} bytes.`),
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: () =>
    new HyperSyncError(codes.invalidRequest, 'The body has another length than its header says.'),
  FST_ERR_BAD_URL: () => new HyperSyncError(codes.routeNotFound, 'The path is not encoded as a path must be.'),
};

/** Anything thrown while a request was answered. */
export function errorOf(thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  return FRAMEWORK[String((thrown as { code?: unknown }).code)]?.() ?? errorFrom(thrown);
}

/** What was not foreseen says nothing about itself: such messages may hold anything. */
export function problemOf(error: HyperSyncError): Problem {
  const { title, http } = ERRORS[error.code];
  const foreseen = error.code !== codes.unexpected;
  return {
    type: `/errors/${error.code}`,
    title,
    status: http,
    detail: foreseen ? error.message : title,
    code: error.code,
    hint: foreseen ? error.hint : 'The log of the node has the message; report it.',
    ...(foreseen && Object.keys(error.details).length > 0 ? { details: error.details } : {}),
  };
}
