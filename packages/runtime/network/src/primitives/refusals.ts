import type { ErrorCode } from '@hypersync/base';

/**
 * Number of rejections with one error code, and the last one's message (at most 200 characters, partly supplied by the
 * remote side).
 */
export interface Refusal {
  readonly count: number;
  readonly last: string;
  /** IP address of the last rejected connection; empty if it closed before the address was known. */
  readonly from: string;
}

/** Counts a listener's rejections by error code. */
export class Refusals {
  readonly counts = new Map<ErrorCode, Refusal>();

  add(code: ErrorCode, what: string, from = ''): void {
    const count = (this.counts.get(code)?.count ?? 0) + 1;
    // A dual-stack listener sees IPv4 clients at IPv4-mapped addresses.
    this.counts.set(code, { count, last: what.slice(0, 200), from: from.replace(/^::ffff:(?=\d+\.)/, '') });
  }
}
