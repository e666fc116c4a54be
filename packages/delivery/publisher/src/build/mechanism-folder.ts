import { existsSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { codes, HyperSyncError, LIMITS, readUserFile } from '@hypersync/base';
import { readCatalogEntry } from '@hypersync/manifest';
import type { SourcedEntry } from '../workspace-catalog.ts';
import { readSourcePackage } from './bundle.ts';
import { isVersion } from './version.ts';

/** A folder outside the checkout that contains a vendor's own mechanism and its catalog entry. */
export interface MechanismFolder extends SourcedEntry {
  readonly directory: string;
}

const ENTRY_FILE = 'mechanism.yaml';

/** Whether an argument of `build` names a folder. An ID has no dots or slashes. */
export function isFolderArgument(argument: string): boolean {
  return /^\.|[/\\]/.test(argument);
}

/**
 * Reads and checks a mechanism's folder.
 * @throws HS-1713 if it lacks a file or its package.json does not match its catalog entry.
 */
export function readMechanismFolder(path: string): MechanismFolder {
  const missing = ['package.json', ENTRY_FILE, 'src/index.ts'].find((name) => !existsSync(join(path, name)));
  if (missing !== undefined) {
    throw new HyperSyncError(codes.invalidPackageSource, `${resolve(path, missing)} does not exist.`, {
      hint: `The folder of a mechanism needs package.json, ${ENTRY_FILE} and src/index.ts.`,
    });
  }
  const directory = realpathSync(path);
  const source = join(directory, ENTRY_FILE);
  const entry = readCatalogEntry(source);
  const manifest = join(directory, 'package.json');
  if (readUserFile(manifest, LIMITS.manifestBytes).includes(0)) {
    throw new HyperSyncError(codes.invalidPackageSource, `${manifest} is not UTF-8, which the bundler requires.`, {
      hint: 'Save it as UTF-8.',
    });
  }
  const { name, version } = readSourcePackage(directory);
  const expected = `@hypersync/mechanism-${entry.id}`;
  if (name !== expected || !isVersion(version)) {
    throw new HyperSyncError(
      codes.invalidPackageSource,
      `${manifest} has the wrong name for the mechanism ${entry.id}, or no valid version.`,
      { hint: `Set "name" to "${expected}" and "version" to a version such as "1.0.0".` },
    );
  }
  return { directory, entry, source };
}
