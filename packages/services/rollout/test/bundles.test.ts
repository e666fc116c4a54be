import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bundlePrograms, DEPLOYMENT, FOLDERS } from '../generate.ts';

it('the bundles in deployment/ are those of the sources', async () => {
  const bundles = await bundlePrograms();
  const paths = globSync(
    FOLDERS.map((folder) => `${folder}/**/{*.mjs,THIRD-PARTY-NOTICES}`),
    { cwd: DEPLOYMENT },
  );
  expect(paths.sort(), 'Run npm run docs.').toEqual([...bundles.keys()].sort());
  const stale = paths.filter((path) => readFileSync(join(DEPLOYMENT, path), 'utf8') !== bundles.get(path));
  expect(stale, 'Run npm run docs.').toEqual([]);
});
