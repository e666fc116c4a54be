import { join } from 'node:path';
import { FEATURE_VERSION } from '@hypersync/host';
import { expect, it } from 'vitest';
import { FEATURES } from '../../packages/runtime/kv-model/src/index.ts';
import { filesBelow, read, ROOT } from './source-files.ts';

const OPERATOR = ' (?:[<>]=?|[!=]==) ';

/** Finds where a feature version, or a variable that was assigned one, is compared with a number. */
function bareComparisons(source: string): readonly string[] {
  const assigned = source.matchAll(
    /(?:const|let) (\w+) = [\w.#]*featureVersion|featureVersion: (\w+)(?: = \d)? ?[,}]/gi,
  );
  const aliases = [...assigned].map((match) => match[1] ?? match[2]!).filter((name) => !/^\d/.test(name));
  const name = [String.raw`\w*feature_?version\w*`, ...aliases].join('|');
  const version = String.raw`\b(?:${name})\b(?:\(.*?\))?(?: \?\? \d\))?`;
  const forms = [`${version}${OPERATOR}\\d`, `\\b\\d${OPERATOR}[\\w.#]*${version}`, `switch \\([\\w.#]*${version}\\)`];
  return source.match(new RegExp(forms.join('|'), 'gi')) ?? [];
}

it.for([
  'this.#featureVersion < 3',
  'featureVersionOf(genesis.epoch) >= 2',
  '(options.featureVersion ?? 0) !== 3',
  '2 === consensus.feature_version',
  'const version = featureVersionOf(next); if (version < 3) return;',
  'const { featureVersion: current = 1 } = report; if (current > 1) return;',
  'switch (rules.featureVersion) {}',
])('finds the bare comparison in: %s', (source) => {
  expect(bareComparisons(source)).toHaveLength(1);
});

it('sources ask hasFeature instead of comparing a feature version with a number', () => {
  const isSource = (path: string): boolean => /\/src\/.*\.ts$/.test(path) && !path.includes('/generated/');
  const found = ['packages', 'installer', 'registry']
    .flatMap((folder) => filesBelow(folder, isSource))
    .filter((path) => /feature_?version/i.test(read(path)))
    .flatMap((path) => bareComparisons(read(path)).map((comparison) => `${path}: ${comparison}`));
  expect(found).toEqual([]);
});

it('the newest feature version is that of the newest feature', () => {
  expect(Math.max(...Object.values(FEATURES))).toBe(FEATURE_VERSION);
});

it('the runtime and the mechanisms declare the newest feature version', async () => {
  expect(JSON.parse(read('packages/cli/package.json')).hypersync.capabilities).toContain(
    `feature-version-${FEATURE_VERSION}`,
  );
  const isDescriptor = (path: string): boolean => path.endsWith('/src/descriptor.ts');
  for (const path of filesBelow('packages/mechanisms', isDescriptor)) {
    const capabilities = expect.objectContaining({ maxFeatureVersion: FEATURE_VERSION });
    expect(Object.values(await import(join(ROOT, path))), path).toContainEqual(
      expect.objectContaining({ capabilities }),
    );
  }
});
