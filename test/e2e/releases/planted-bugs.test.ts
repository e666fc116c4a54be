/** @file Plants bugs in the publisher and the installer. Plans show each of them truly, so only intent can catch it. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runDirectedTest } from '../../planted-bugs/directed-test.ts';
import { SEED } from '../../seed.ts';

const MODEL = { file: join(import.meta.dirname, 'model.test.ts'), name: `seed ${SEED}:` };

const BUGS = [
  {
    id: 'hotfix-takes-the-tiers-of-beta',
    file: 'packages/delivery/publisher/src/publication/publish-named.ts',
    anchor: 'if (request.withSettings === true) return edited;',
    replacement: 'return edited;',
    check: 'a hotfix brings no edit of the tiers',
  },
  {
    id: 'recall-takes-the-version-of-stable',
    file: 'packages/delivery/publisher/src/releases/lines/replacement.ts',
    anchor: 'pointer.channel === STABLE || line.has(other)',
    replacement: 'true',
    check: 'a recall stays within the line of lts',
  },
  {
    id: 'rollback-stops-at-new-metadata',
    file: 'installer/src/releases/rollback-targets.ts',
    anchor: 'runs === active',
    replacement: 'false',
    check: 'a rollback goes back',
  },
];

test.for(BUGS)('the model test catches $id', { timeout: 600_000 }, (bug) => {
  expect(runDirectedTest(MODEL, bug).caught?.message).toContain(bug.check);
});
