import crypto, { KeyObject } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

/**
 * Until what it returns is called, `node:crypto` reads each public key once and checks each signature once, whoever asks. For matrices
 * of faults, which verify the same metadata again and again: any other byte is another question, so no answer changes.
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
