/** Position of a decision in a cluster's log. */
export interface LogPosition {
  readonly epoch: number;
  /** Index within the epoch, starting at 1. */
  readonly index: number;
}
