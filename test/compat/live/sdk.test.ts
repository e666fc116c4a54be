import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import type { Package } from '../harness/checkout.ts';
import { rebuiltDeployment, releasedDeployment } from '../harness/deployment.ts';
import { unpackSdk } from '../harness/sdk.ts';
import { isSince030, RELEASES } from '../releases.ts';
import { missing } from '../surface/missing.ts';
import { breakingTypeChangesOfEach } from '../surface/types.ts';

const WITH_SDK = RELEASES.filter(isSince030);

const releasedSdks = () => Promise.all(WITH_SDK.map(async (one) => unpackSdk(await releasedDeployment(one))));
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
  const changes = breakingTypeChangesOfEach(await releasedSdks(), await currentSdk());
  expect(WITH_SDK.flatMap(({ version }, i) => changes[i]!.map((change) => `${version}: ${change}`))).toEqual([]);
});

it('the published client and the rest of the SDK keep their values', async () => {
  const current = await valuesOf(await currentSdk());
  for (const packages of await releasedSdks()) {
    const released = await valuesOf(packages);
    expect(released).toContain('@hypersync/client: connect');
    expect(missing(released, current)).toEqual([]);
  }
});
