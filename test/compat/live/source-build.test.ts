import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { IS_LONG } from '../../strict.ts';
import { checkOut, CURRENT } from '../harness/checkout.ts';
import { releasedDeployment, versionsByName, type Build } from '../harness/deployment.ts';
import { RELEASES, type Release } from '../releases.ts';

/**
 * Returns the released builds, and those that the current publisher makes from the released checkout.
 * @param only The mechanisms to build. If there are none, it builds all of them and the runtime.
 */
async function buildFromSource(
  release: Release,
  only: readonly string[],
): Promise<Record<'released' | 'rebuilt', readonly Build[]>> {
  const { root } = await checkOut(release);
  using copy = (await releasedDeployment(release)).copy();
  const released = copy.builds().filter(({ name }) => only.length === 0 || only.some((id) => name.endsWith(`-${id}`)));
  // Without the published packages, `build` also stores a build whose bytes differ from them.
  for (const path of ['builds', 'tree/.publish', 'tree/packages']) {
    rmSync(join(copy.workspace, path), { recursive: true, force: true });
  }
  await copy.publish(CURRENT, 'build', ...only, '--source', root);
  return { released, rebuilt: copy.builds() };
}

it('build --source builds the packages of the oldest release', async () => {
  const { released, rebuilt } = await buildFromSource(RELEASES[0]!, IS_LONG ? [] : ['raft', 'tendermint']);
  expect(versionsByName(rebuilt)).toEqual(versionsByName(released));
});

it.for(RELEASES.slice(1))('build --source reproduces the published bytes of $version', async (release) => {
  const { released, rebuilt } = await buildFromSource(release, []);
  expect(rebuilt).toEqual(released);
});
