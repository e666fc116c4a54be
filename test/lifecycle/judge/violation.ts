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
  'recovery',
  'invariant',
] as const;

export type Promised = (typeof PROMISES)[number];

/** A broken promise. */
export class Violation extends Error {
  readonly promise: Promised;

  constructor(promise: Promised, message: string) {
    super(message);
    this.promise = promise;
  }
}
