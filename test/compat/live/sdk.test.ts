import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import type { Package } from '../harness/checkout.ts';
import { rebuiltDeployment, releasedDeployment } from '../harness/deployment.ts';
import { unpackSdk } from '../harness/sdk.ts';
import { NEWEST } from '../releases.ts';
import { documentedChanges } from '../surface/documented.ts';
import { missing } from '../surface/missing.ts';
import { describedOnce } from '../surface/released.ts';
import { typeGraphOf } from '../surface/type-graph.ts';
import { breakingTypeChanges } from '../surface/types.ts';

const releasedSdk = async () => unpackSdk(await releasedDeployment(NEWEST));
const currentSdk = async () => unpackSdk(await rebuiltDeployment(NEWEST));

/** Lists what the main entry point of each package exports at run time. */
async function valuesOf(packages: readonly Package[]): Promise<readonly string[]> {
  const lists = packages.map(async ({ name, directory }) => {
    const module = (await import(pathToFileURL(join(directory, 'index.mjs')).href)) as object;
    return Object.keys(module).map((key) => `${name}: ${key}`);
  });
  return (await Promise.all(lists)).flat();
}

it('the published client and the rest of the SDK keep their documented entry points and types', async () => {
  const released = await describedOnce(NEWEST, 'sdk', async () => typeGraphOf(await releasedSdk()));
  expect(await documentedChanges(breakingTypeChanges(released, typeGraphOf(await currentSdk())))).toEqual([]);
});

it('the published client and the rest of the SDK keep their documented values', async () => {
  const released = await valuesOf(await releasedSdk());
  expect(released).toContain('@hypersync/client: connect');
  expect(await documentedChanges(missing(released, await valuesOf(await currentSdk())))).toEqual([]);
});
