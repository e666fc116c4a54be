import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkOut, CURRENT } from './checkout.ts';
import { releasedDeployment, versionsByName, type Build } from './deployment.ts';
import { LIVE_RELEASES, type Release } from './releases.ts';

/** Returns the released builds, and those that the current publisher makes from the released checkout. */
async function buildFromSource(release: Release): Promise<Record<'released' | 'rebuilt', readonly Build[]>> {
  const { root } = await checkOut(release);
  using copy = (await releasedDeployment(release)).copy();
  const released = copy.builds();
  // Without the published packages, `build` also stores a build whose bytes differ from them.
  for (const path of ['builds', 'tree/.publish', 'tree/packages']) {
    rmSync(join(copy.workspace, path), { recursive: true, force: true });
  }
  await copy.publish(CURRENT, 'build', '--source', root);
  return { released, rebuilt: copy.builds() };
}

it('build --source builds the runtime and every mechanism of the oldest release', async () => {
  const { released, rebuilt } = await buildFromSource(LIVE_RELEASES[0]!);
  expect(versionsByName(rebuilt)).toEqual(versionsByName(released));
});

it('build --source reproduces the published bytes of the newest release', async () => {
  const { released, rebuilt } = await buildFromSource(LIVE_RELEASES.at(-1)!);
  expect(rebuilt).toEqual(released);
});
