import { codes, HyperSyncError, LIMITS, readUserText, tokenIn } from '@hypersync/base';

/** A credential that is redacted when printed or serialized. Only `reveal` returns its text. */
export interface Secret {
  reveal(): string;
  toString(): '[secret]';
  toJSON(): '[secret]';
}

/** Wraps a credential. The text is held in a closure, where inspectors and serializers cannot reach it. */
export function secretOf(text: string): Secret {
  return {
    reveal: () => text,
    toString: () => '[secret]',
    toJSON: () => '[secret]',
  };
}

/**
 * Reads the first credential in a file.
 * @throws HS-1404 if the file is unreadable, empty, too large or not printable ASCII.
 */
export async function readSecretFile(path: string): Promise<Secret> {
  return parseSecret(readSecretText(path), path);
}

/** Reads a file that contains a credential, and reports any failure as HS-1404. */
export function readSecretText(path: string, maxBytes: number = LIMITS.licenseBytes): string {
  try {
    return readUserText(path, maxBytes);
  } catch (thrown) {
    throw new HyperSyncError(codes.invalidSecretFile, (thrown as Error).message, { details: { path } });
  }
}

/**
 * Extracts the first credential from a text. `source` names its file or variable in errors.
 * @throws HS-1404 if it is empty or not printable ASCII.
 */
export function parseSecret(text: string, source: string): Secret {
  const token = tokenIn(text);
  // The value goes into an HTTP header, where a line break would allow header injection.
  if (/^[\x21-\x7e]+$/.test(token)) return secretOf(token);
  const problem = token === '' ? 'is empty' : 'must start with a token, which is printable ASCII without spaces';
  throw new HyperSyncError(codes.invalidSecretFile, `${source} ${problem}.`, { details: { path: source } });
}
