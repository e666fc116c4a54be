import { resolve } from 'node:path';

/**
 * Returns the root of the checkout or npm package that contains this program, which is the default source of builds.
 * In a checkout, this module is in `packages/delivery/publisher/src`. In the package, it is bundled into
 * `deployment/dist/programs`.
 */
export function ownCheckout(): string {
  const isBundled = !import.meta.filename.endsWith('.ts');
  return resolve(import.meta.dirname, isBundled ? '../../..' : '../../../..');
}
