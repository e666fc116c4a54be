import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { HyperSyncError, type ErrorCode } from '@hypersync/base';

/**
 * Rejects the value of a flag such as `--passphrase-file` without quoting it, if it may be the secret itself. A value
 * that names a file, or leads into an existing directory, is taken to be a path.
 */
export function checkSecretPath(flag: string, value: string, code: ErrorCode): void {
  const directory = dirname(value);
  if (existsSync(value) || (directory !== '.' && directory !== '/' && existsSync(directory))) return;
  throw new HyperSyncError(code, `The file that ${flag} names does not exist. The flag takes a path, not the secret.`);
}
