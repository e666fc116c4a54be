/** @file Locates packages in a checkout. */
import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';

/** Maps the folder name of each package, other than the mechanisms, to its path relative to the checkout. */
export function findPackages(checkout: string): ReadonlyMap<string, string> {
  const manifests = globSync('packages/{,delivery/,runtime/,sdk/,services/}*/package.json', { cwd: checkout });
  return new Map(manifests.map((path) => [basename(dirname(path)), dirname(path)]));
}

/**
 * Returns the directory that the runtime is built from.
 * @throws HS-1713 if the checkout has none.
 */
export function findRuntimeSource(checkout: string): string {
  const path = findPackages(checkout).get('cli');
  if (path !== undefined) return join(checkout, path);
  throw new HyperSyncError(
    codes.invalidPackageSource,
    `${checkout} is not a complete HyperSync checkout: it has no packages/cli directory.`,
    { hint: 'Omit --source or pass it a complete checkout.' },
  );
}
