import type { ErrorCode } from '@hypersync/base';

/** How often somebody was refused for this, and the last time's words (at most 200 characters, partly the other side's). */
export interface Refusal {
  readonly count: number;
  readonly last: string;
  /** Where the last one came from: an IP address; empty where the connection was gone before that was known. */
  readonly from: string;
}

/** Refusals by code: what a listener can tell of those who never got in. */
export class Refusals {
  readonly counts = new Map<ErrorCode, Refusal>();

  add(code: ErrorCode, what: string, from = ''): void {
    this.counts.set(code, { count: (this.counts.get(code)?.count ?? 0) + 1, last: what.slice(0, 200), from });
  }
}
