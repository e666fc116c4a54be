/** @file Plants bugs in the publisher and the installer. Plans show each of them truly, so only intent can catch it. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { runToCompletion } from '../../harness/process.ts';
import { NODE_FLAGS } from '../harness/node-flags.ts';

const MODEL = fileURLToPath(new URL('model/main.ts', import.meta.url));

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
    file: 'packages/delivery/publisher/src/releases/release-lines/replacement.ts',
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

test.for(BUGS)('the model test catches $id', { timeout: 600_000 }, async (bug) => {
  const { stdout, stderr } = await runToCompletion(process.execPath, [...NODE_FLAGS, MODEL, JSON.stringify(bug)]);
  expect(stdout, stderr).toContain(bug.check);
});
