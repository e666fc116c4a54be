import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import type { Package } from '../harness/checkout.ts';
import { rebuiltDeployment, releasedDeployment } from '../harness/deployment.ts';
import { unpackSdk } from '../harness/sdk.ts';
import { isSince030, RELEASES, type Release } from '../releases.ts';
import { missing } from '../surface/missing.ts';
import { describedOnce } from '../surface/released.ts';
import { typeGraphOf } from '../surface/type-graph.ts';
import { breakingTypeChanges } from '../surface/types.ts';

const WITH_SDK = RELEASES.filter(isSince030);

const releasedSdk = async (release: Release) => unpackSdk(await releasedDeployment(release));
const currentSdk = async () => unpackSdk(await rebuiltDeployment(RELEASES.at(-1)!));

/** Lists what the main entry point of each package exports at run time. */
async function valuesOf(packages: readonly Package[]): Promise<readonly string[]> {
  const lists = packages.map(async ({ name, directory }) => {
    const module = (await import(pathToFileURL(join(directory, 'index.mjs')).href)) as object;
    return Object.keys(module).map((key) => `${name}: ${key}`);
  });
  return (await Promise.all(lists)).flat();
}

it('the published client and the rest of the SDK keep their entry points and types', async () => {
  const current = typeGraphOf(await currentSdk());
  for (const release of WITH_SDK) {
    const released = await describedOnce(release, 'sdk', async () => typeGraphOf(await releasedSdk(release)));
    expect.soft(breakingTypeChanges(released, current), release.version).toEqual([]);
  }
});

it('the published client and the rest of the SDK keep their values', async () => {
  const current = await valuesOf(await currentSdk());
  for (const release of WITH_SDK) {
    const released = await valuesOf(await releasedSdk(release));
    expect(released).toContain('@hypersync/client: connect');
    expect(missing(released, current)).toEqual([]);
  }
});
