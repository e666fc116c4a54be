import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { INTEGRATION_FILES, type Suite } from './suites.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Vitest's way to tag every test of a file. */
const SLOW_TAG = /^\/\/ @module-tag slow$/m;

/** Lists the files of a suite that a plain `npm test` runs. It does not even load those whose tests are all slow. */
export function quickFilesOf({ isDefault, include, quickInclude = include, exclude = [] }: Suite): readonly string[] {
  if (!isDefault) return [];
  const ignored = ['**/node_modules', '**/dist', INTEGRATION_FILES, ...exclude];
  const files = globSync([...quickInclude], { cwd: root, exclude: ignored });
  return files.filter((path) => !SLOW_TAG.test(readFileSync(join(root, path), 'utf8')));
}
