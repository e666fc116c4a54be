import { expect } from 'vitest';
import { knownFaultOf } from './known-faults.ts';
import type { Life } from './life.ts';
import { formatScript } from './script.ts';

function failureOf({ violation, script, story }: Life): string | null {
  return violation && [`${violation.promise}: ${violation.message}`, formatScript(script), ...story].join('\n');
}

/** Fails with the events and the story of a life that has broken a promise. */
export function expectPromisesKept(life: Life): void {
  expect(failureOf(life)).toBeNull();
}

/** Does the same for a random life, which may also end in a known fault. */
export function expectNoNewFault(life: Life): void {
  expect(knownFaultOf(life) === null ? failureOf(life) : null).toBeNull();
}
