import crypto, { KeyObject } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

/**
 * Memoizes `createPublicKey` and `verify` of `node:crypto` for the whole process. This speeds up fault-injection tests
 * that verify the same metadata many times. The cache key covers all arguments, so results do not change.
 * @returns A function that restores the original functions.
 */
export function rememberSignatures(): () => void {
  const { createPublicKey, verify } = crypto;
  const ids = new Map<KeyObject, number>();
  const nameOf = (part: unknown): unknown => {
    if (part instanceof Uint8Array) return { bytes: crypto.hash('sha256', part) };
    if (part instanceof KeyObject) return { key: (ids.has(part) ? ids : ids.set(part, ids.size)).get(part) };
    if (typeof part !== 'object' || part === null) return part;
    return Object.entries(part).map(([name, value]) => [name, nameOf(value)]);
  };
  const remembering = (original: (...args: never[]) => unknown) => {
    const answers = new Map<string, unknown>();
    return (...args: never[]): unknown => {
      if (typeof args.at(-1) === 'function') return original(...args);
      const question = JSON.stringify(args.map(nameOf));
      if (!answers.has(question)) answers.set(question, original(...args));
      return answers.get(question);
    };
  };
  use({ createPublicKey: remembering(createPublicKey), verify: remembering(verify) });
  return () => use({ createPublicKey, verify });
}

function use(functions: Record<'createPublicKey' | 'verify', unknown>): void {
  Object.assign(crypto, functions);
  syncBuiltinESMExports();
}
