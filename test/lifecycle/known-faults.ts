/**
 * @file The faults that the product is known to have. Each has a life of its name in lives/, which must still fail. A
 * search counts the lives that end in one of them, and fails on any other. Delete an entry when you fix its fault.
 */
import type { Promised } from './judge/violation.ts';
import type { Life } from './life.ts';
import type { Verb } from './script.ts';

/** How to recognize a fault. Keep it narrow, because it also hides every other fault that it matches. */
interface Signature {
  readonly promise: Promised;
  readonly message: RegExp;
  /** One of these events must have happened. */
  readonly after?: readonly Verb[];
  /** One of these mechanisms must have run. */
  readonly under?: readonly string[];
}

export const KNOWN_FAULTS: Readonly<Record<string, readonly Signature[]>> = {};

/** Returns the name of the known fault in which a life has ended; null if it has passed or found another. */
export function knownFaultOf({ violation, script, outcomes, mechanisms }: Life): string | null {
  const happened = script.events.filter((_, i) => outcomes[i]?.startsWith('skipped') !== true).map(({ verb }) => verb);
  const matches = ({ promise, message, after, under }: Signature): boolean =>
    promise === violation?.promise &&
    message.test(violation.message) &&
    after?.some((verb) => happened.includes(verb)) !== false &&
    under?.some((mechanism) => mechanisms.includes(mechanism)) !== false;
  return Object.keys(KNOWN_FAULTS).find((name) => KNOWN_FAULTS[name]!.some(matches)) ?? null;
}
