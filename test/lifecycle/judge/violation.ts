/** The promises that a life checks. README.md states each of them. */
export const PROMISES = [
  'guarantee',
  'durability',
  'one-record',
  'no-silent-split',
  'no-false-removal',
  'true-status',
  'true-result',
  'right-state',
  'one-version',
  'true-receipt',
  'true-answer',
  'no-false-conviction',
  'recovery',
  'invariant',
] as const;

export type Promised = (typeof PROMISES)[number];

/** Ends a life in which the traitor has come to hold a third of the weight, so that nothing is promised any more. */
export class BeyondModel extends Error {}

/** A broken promise. */
export class Violation extends Error {
  readonly promise: Promised;

  constructor(promise: Promised, message: string) {
    super(message);
    this.promise = promise;
  }
}
