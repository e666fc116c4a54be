import { codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { invalidSettings, type Environment } from './settings.ts';

const REREAD_MS = 60_000;

/**
 * Reads a credential from the variable `name`, or from the file that `name_FILE` names.
 * @throws HS-1820 if it cannot be a credential.
 */
export function optionalCredential(env: Environment, name: string): string | undefined {
  const file = env[`${name}_FILE`] || undefined;
  const value = (env[name] || (file === undefined ? undefined : readCredentialFile(file, name)))?.trim();
  // An HTTP library would quote an invalid header value in its error.
  if (value === undefined || /^[!-~]+$/.test(value)) return value;
  throw invalidSettings(`${name} must be one line of printable characters without spaces.`);
}

/** Like {@link optionalCredential}, but also throws HS-1820 if the credential is not set. */
export function requiredCredential(env: Environment, name: string): string {
  const value = optionalCredential(env, name);
  if (value === undefined) throw invalidSettings(`Neither ${name} nor ${name}_FILE is set.`);
  return value;
}

function readCredentialFile(file: string, name: string): string {
  try {
    return readUserText(file, LIMITS.keyFileBytes);
  } catch {
    // The path is not quoted, because it may be the credential itself.
    const message = `${name}_FILE does not name a readable text file of at most ${LIMITS.keyFileBytes} bytes.`;
    const hint = `Create that file. With a Helm chart, it is the key ${name} of the Secret that the values name for the bucket.`;
    throw new HyperSyncError(codes.storeSettingsInvalid, message, { hint });
  }
}

/** Calls `read` now and then at most once a minute, so that a server picks up rotated credential files. */
export function refreshed<T>(read: () => T): () => T {
  let value = read();
  let readAt = performance.now();
  return () => {
    if (performance.now() - readAt < REREAD_MS) return value;
    readAt = performance.now();
    try {
      value = read();
    } catch {
      // The file is being replaced, or it is a pipe that can be read only once. The previous value stays in use.
    }
    return value;
  };
}
