import { fileURLToPath } from 'node:url';

/**
 * Returns the root of the checkout or npm package that contains this program, which is the default source of builds.
 * This module is three levels below the root in both.
 */
export function ownCheckout(): string {
  return fileURLToPath(new URL('../../../..', import.meta.url)).replace(/[/\\]$/, '');
}
