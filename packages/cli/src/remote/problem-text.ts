import type { ErrorCode } from '@hypersync/base';

/**
 * Whether a problem that a node reports is the error with this code. Released nodes describe the problems of peers and
 * of upgrade plans only as text, which quotes the code.
 */
export function mentionsCode(problem: string | null, code: ErrorCode): boolean {
  return problem?.includes(code) === true;
}
