import { codes, ERRORS, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { hintHere } from '@hypersync/base/steps';
import type { Problem } from './rest.ts';

/** Maps the errors that Fastify throws before a handler runs to HyperSync errors. */
const FRAMEWORK: Readonly<Record<string, () => HyperSyncError>> = {
  FST_ERR_CTP_INVALID_MEDIA_TYPE: () =>
    new HyperSyncError(codes.unsupportedMediaType, 'The request body must have the media type application/json.'),
  FST_ERR_BAD_URL: () => new HyperSyncError(codes.routeNotFound, 'The request path has invalid percent-encoding.'),
};

/** Converts anything thrown during a request to a `HyperSyncError`. */
export function errorOf(thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown) && thrown.code === codes.inFlightLimitReached)
    return new HyperSyncError(codes.rateLimited, thrown.message, { hint: thrown.hint });
  if (isHyperSyncError(thrown)) return thrown;
  return FRAMEWORK[String((thrown as { code?: unknown }).code)]?.() ?? errorFrom(thrown);
}

/**
 * Builds the problem document. The message of an unexpected error is withheld, because it may contain sensitive data.
 */
export function problemOf(error: HyperSyncError): Problem {
  const { title, http } = ERRORS[error.code];
  const isExpected = error.code !== codes.unexpected;
  return {
    type: `/errors/${error.code}`,
    title,
    status: http,
    detail: isExpected ? error.message : title,
    code: error.code,
    hint: isExpected ? hintHere(error) : "See the node's log for the error message, and report it as a bug.",
    ...(isExpected && Object.keys(error.details).length > 0 ? { details: error.details } : {}),
  };
}
