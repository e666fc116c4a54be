import { codes, ERRORS, type ErrorDetails, type HyperSyncError } from '@hypersync/base';

export const PROBLEM_TYPE = 'application/problem+json';

/** The body of an error answer (RFC 9457), in the same form as that of a node's REST API. */
export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: string;
  readonly hint: string;
  readonly details: ErrorDetails;
}

/** Describes an error to a caller. The message of an unexpected error is withheld, because it may be sensitive. */
export function problemOf({ code, message, hint, details }: HyperSyncError): Problem {
  const { title, http } = ERRORS[code];
  const detail = code === codes.unexpected ? title : message;
  return { type: `/errors/${code}`, title, status: http, detail, code, hint, details };
}
