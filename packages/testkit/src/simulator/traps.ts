import { violated, ViolationError } from './violation.ts';

type Name =
  | 'Date'
  | 'setTimeout'
  | 'setInterval'
  | 'setImmediate'
  | 'queueMicrotask'
  | 'performance'
  | 'fetch'
  | 'crypto';
const NAMES: readonly Name[] = [
  'Date',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'performance',
  'fetch',
  'crypto',
];

/**
 * Runs the synchronous function `body` with the global sources of time and randomness replaced by functions that throw.
 * A mechanism that uses one is not deterministic, even if its traces happen to match. `check` reports a use whose
 * exception the mechanism caught.
 */
export function withTraps<T>(body: (check: () => void) => T): T {
  const kept = new Map<string, PropertyDescriptor>();
  const random = Math.random;
  let sprung: string | null = null;
  const trap = (name: string) =>
    function (): never {
      sprung = name;
      throw new ViolationError(
        'contract',
        `The mechanism used ${name}. It must get time and randomness from its driver.`,
      );
    };
  for (const name of NAMES) {
    kept.set(name, Object.getOwnPropertyDescriptor(globalThis, name)!);
    const bait = trap(name);
    const value = new Proxy(bait, { get: () => bait(), apply: () => bait(), construct: () => bait() });
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  }
  Math.random = trap('Math.random');
  const check = () => {
    if (sprung !== null)
      violated('contract', `The mechanism used ${sprung}. It must get time and randomness from its driver.`);
  };
  try {
    return body(check);
  } finally {
    for (const [name, descriptor] of kept) Object.defineProperty(globalThis, name, descriptor);
    Math.random = random;
  }
}
