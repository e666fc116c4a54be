import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkOut, CURRENT } from '../harness/checkout.ts';
import { releasedDeployment } from '../harness/deployment.ts';
import { NEWEST } from '../releases.ts';

it(`build --source reproduces the published bytes of ${NEWEST.version}`, async () => {
  using copy = (await releasedDeployment(NEWEST)).copy();
  const released = copy.builds();
  // Without the published packages, `build` also stores a build whose bytes differ from them.
  for (const path of ['builds', 'tree/.publish', 'tree/packages']) {
    rmSync(join(copy.workspace, path), { recursive: true, force: true });
  }
  await copy.publish(CURRENT, 'build', '--source', (await checkOut(NEWEST)).root);
  expect(copy.builds()).toEqual(released);
});
