import { join } from 'node:path';
import { FEATURE_VERSION } from '@hypersync/host';
import { expect, it } from 'vitest';
import { FEATURES, OLDEST_SERVED_VERSION } from '../../packages/runtime/kv-model/src/index.ts';
import { filesBelow, read, ROOT } from './source-files.ts';

const isSource = (path: string): boolean => /\/src\/.*\.ts$/.test(path) && !path.includes('/generated/');
const sources = (): string[] => ['packages', 'installer', 'registry'].flatMap((folder) => filesBelow(folder, isSource));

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
  const found = sources()
    .filter((path) => /feature_?version/i.test(read(path)))
    .flatMap((path) => bareComparisons(read(path)).map((comparison) => `${path}: ${comparison}`));
  expect(found).toEqual([]);
});

/** The only source that may know a feature version which this release does not serve. */
const OLD_VERSION_CODE = [
  // The backup and the raise, which are loaded on demand.
  'packages/runtime/host/src/old-epochs/',
  // The tables of what each version has added.
  'packages/runtime/kv-model/src/features.ts',
  'packages/sdk/interface/src/features.ts',
  // How the records of an old epoch are read, and how its members vote.
  'packages/runtime/host/src/epoch/old-rules.ts',
  'packages/runtime/host/src/datadir/owner-file.ts',
  // How the entries of an old log are checked and applied, and how its state is read.
  'packages/runtime/kv-model/src/check-request.ts',
  'packages/runtime/kv-model/src/request-limits.ts',
  'packages/runtime/state/src/kv/',
  'packages/runtime/state/src/machine/',
  // A plugin is one file, so it always contains the rules by which it replays and votes.
  'packages/mechanisms/',
  'packages/sdk/consensus-kit/src/',
  // The checks of a plugin, which also run those rules.
  'packages/runtime/sandbox/src/prelude/check/',
  'packages/sdk/testkit/src/',
  // Which builds and clusters are too old for an upgrade.
  'installer/src/nodes/data-directory.ts',
  'packages/services/rollout/src/members.ts',
  'packages/services/rollout/src/plan.ts',
  'packages/delivery/manifest/src/builds/released.ts',
];

/** Finds where source asks for a feature that every served version has, or names an older version, even in a text. */
function oldVersionsIn(source: string): readonly string[] {
  const always = Object.entries(FEATURES).flatMap(([name, version]) => (version <= OLDEST_SERVED_VERSION ? name : []));
  const feature = `(?:${always.join('|')})\\b`;
  const older = `[1-${OLDEST_SERVED_VERSION - 1}]\\b`;
  const forms = [
    `hasFeature\\([^;]*?'${feature}`,
    `FEATURES\\.${feature}`,
    `feature[ _-]?version[^\\w+-]{1,8}${older}`,
    `(?:below|before) feature version ${OLDEST_SERVED_VERSION}`,
  ];
  return source.replaceAll(/\s*\n\s*(?:\*|\/\/)?\s*/g, ' ').match(new RegExp(forms.join('|'), 'gi')) ?? [];
}

it.for([
  "if (hasFeature(epoch.featureVersion, 'etcdLimits')) return;",
  'init.featureVersion >= MECHANISM_FEATURES.cappedVotes',
  'start({ featureVersion: 4 })',
  '/** It needs feature\n * version 3. */',
  '// It is null below feature version 5.',
])('finds the old feature version in: %s', (source) => {
  expect(oldVersionsIn(source)).toHaveLength(1);
});

it('only the code that opens old epochs names a feature version that is not served', () => {
  const found = sources().map((path) => ({ path, mentions: oldVersionsIn(read(path)) }));
  const naming = found.filter(({ mentions }) => mentions.length > 0);
  expect(naming.filter(({ path }) => !OLD_VERSION_CODE.some((allowed) => path.startsWith(allowed)))).toEqual([]);
  expect(OLD_VERSION_CODE.filter((allowed) => !found.some(({ path }) => path.startsWith(allowed)))).toEqual([]);
});

it('a node imports the code that ends old epochs only on demand', () => {
  expect(sources().filter((path) => /from '[^']*old-epochs\//.test(read(path)))).toEqual([]);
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
