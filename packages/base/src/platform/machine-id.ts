import { readFileSync } from 'node:fs';

/** @internal Returns the ID of machine-id(5), or '' where there is none, as on macOS and in most containers. */
export function machineId(): string {
  try {
    return readFileSync('/etc/machine-id', 'latin1').trim();
  } catch (thrown) {
    if (['ENOENT', 'EACCES'].includes((thrown as NodeJS.ErrnoException).code ?? '')) return '';
    throw thrown;
  }
}
