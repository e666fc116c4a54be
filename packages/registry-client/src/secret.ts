import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { closeSync, openSync, readSync } from 'node:fs';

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
 * Reads a credential from the first line of a file.
 * @throws HS-1404 if the file is unreadable, empty, too large or not printable ASCII.
 */
export async function readSecretFile(path: string): Promise<Secret> {
  const text = readBounded(path);
  const line = text.split('\n', 1)[0]?.trim() ?? '';
  if (line === '') throw refuse(path, 'its first line is empty');
  // The value goes into an HTTP header, where a line break would allow header injection.
  if (!/^[\x21-\x7e]+$/.test(line)) throw refuse(path, 'its first line must be printable ASCII without spaces');
  return secretOf(line);
}

/** Reads a small file synchronously, because loading `node:fs/promises` would slow down startup. */
function readBounded(path: string): string {
  let file;
  try {
    file = openSync(path, 'r');
  } catch (cause) {
    throw refuse(path, (cause as NodeJS.ErrnoException).code ?? 'it cannot be opened', cause);
  }
  try {
    const buffer = Buffer.alloc(LIMITS.licenseBytes + 1);
    let length = 0;
    for (;;) {
      const bytesRead = readSync(file, buffer, length, buffer.length - length, null);
      length += bytesRead;
      if (bytesRead === 0) break;
      if (length > LIMITS.licenseBytes) throw refuse(path, `it is larger than ${LIMITS.licenseBytes} bytes`);
    }
    return buffer.toString('utf8', 0, length);
  } catch (cause) {
    if (cause instanceof HyperSyncError) throw cause;
    throw refuse(path, (cause as NodeJS.ErrnoException).code ?? 'it cannot be read', cause);
  } finally {
    closeSync(file);
  }
}

function refuse(path: string, reason: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.invalidSecretFile, `${path}: ${reason}.`, { cause, details: { path } });
}
