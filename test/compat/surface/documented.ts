/** @file Limits a comparison of types to the names that the newest release has shown to its users. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkOut } from '../harness/checkout.ts';
import { NEWEST } from '../releases.ts';

const USER_DOCS = [
  'README.md',
  'packages/docs/{applications,concepts,federation,mechanisms,operations,publishing,reference,tutorials}/**/*.md',
  'packages/{mechanisms,sdk}/**/README.md',
  'packages/{examples/src,sdk/template}/**/*.ts',
];

/** The changes that have an upgrade step in the changelog. */
const ANNOUNCED: readonly RegExp[] = [/\.identity\.(kind no longer includes "all-blank"|formerId was removed)$/];

/** Names that the manual does not show, although it has each of their words. */
const UNDOCUMENTED = /\.mechanism\.uploads\./;

/** Keeps the results of `breakingTypeChanges` in which the manual shows the module and every name on the path. */
export async function documentedChanges(changes: readonly string[]): Promise<readonly string[]> {
  const checkout = await checkOut(NEWEST);
  const files = USER_DOCS.flatMap((pattern) => checkout.find(pattern));
  const text = files.map((path) => readFileSync(join(checkout.root, path), 'utf8')).join('\n');
  const words = new Set(text.match(/@hypersync\/[\w/-]+|\w+/g));
  return changes.filter((change) => {
    const path = change.replace(/ (was removed|no longer includes|may now be|is now required).*/, '');
    const names = path.replaceAll(/\(.*?\)|\[.*?\]/g, ' ').match(/@hypersync\/[\w/-]+|\w+/g) ?? [];
    return (
      names.every((name) => words.has(name)) && ![UNDOCUMENTED, ...ANNOUNCED].some((pattern) => pattern.test(change))
    );
  });
}
