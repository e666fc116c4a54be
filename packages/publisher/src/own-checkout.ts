import { fileURLToPath } from 'node:url';

/** Returns the root of the checkout that contains this program, which is the default source of builds. */
export function ownCheckout(): string {
  return fileURLToPath(new URL('../../..', import.meta.url)).replace(/[/\\]$/, '');
}
