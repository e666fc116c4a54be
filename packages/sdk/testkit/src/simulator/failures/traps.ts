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
  let used: string | null = null;
  const trap = (name: string) =>
    function (): never {
      used = name;
      throw new ViolationError(
        'contract',
        `The mechanism used ${name}. It must get time and randomness from its driver.`,
      );
    };
  for (const name of NAMES) {
    kept.set(name, Object.getOwnPropertyDescriptor(globalThis, name)!);
    const throwing = trap(name);
    const value = new Proxy(throwing, { get: () => throwing(), apply: () => throwing(), construct: () => throwing() });
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  }
  Math.random = trap('Math.random');
  const check = () => {
    if (used !== null)
      violated('contract', `The mechanism used ${used}. It must get time and randomness from its driver.`);
  };
  try {
    return body(check);
  } finally {
    for (const [name, descriptor] of kept) Object.defineProperty(globalThis, name, descriptor);
    Math.random = random;
  }
}
