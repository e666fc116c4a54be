import { readFileSync } from 'node:fs';
import { hasSystemCode } from '../system-error.ts';

/** Returns the ID of machine-id(5), or null where there is none, as on macOS and in most containers. */
export function machineId(): string | null {
  try {
    return readFileSync('/etc/machine-id', 'latin1').trim();
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ENOENT', 'EACCES')) return null;
    throw thrown;
  }
}
