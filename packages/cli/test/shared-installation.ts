import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { FEATURE_VERSION } from '@hypersync/host';
import { createFakeVendor, installFake } from '@hypersync/testkit';
import { madeOnce } from '../../../test/e2e/harness/shared.ts';
import { SEQUENCER_DESCRIPTOR, sequencerSource } from '../../runtime/host/test/sequencer.ts';
import { runtimeBundle } from './runtime-bundle.ts';

/** Returns the files of a test plugin that takes the place of `simple-bft`. */
export function standInPlugin(): ReadonlyMap<string, Uint8Array> {
  // Without the declaration, its name and number would make it an old build.
  const capabilities = { ...SEQUENCER_DESCRIPTOR.capabilities, maxFeatureVersion: FEATURE_VERSION };
  const descriptor = { ...SEQUENCER_DESCRIPTOR, id: 'simple-bft', capabilities };
  const source = sequencerSource((text) =>
    text
      .replace(/const descriptor = .*/, `const descriptor = ${JSON.stringify(descriptor)};`)
      .replace("!== 'tickMs'", '=== 0'),
  );
  const texts = { 'plugin.mjs': source, 'descriptor.json': JSON.stringify(descriptor, null, 2), LICENSE: 'x' };
  return new Map(Object.entries(texts).map(([path, text]) => [path, toUtf8(text)]));
}

/**
 * Returns the root of a signed installation of `standInPlugin` and the publisher's build of the runtime, as version
 * 1.0.1. It is built once per run, so copy it before changing it.
 */
export async function sharedInstallation(): Promise<string> {
  return madeOnce('cli-installation', async (root) => {
    const vendor = await createFakeVendor({ mechanisms: [], tiers: ['core'] });
    await vendor.addPlugin('simple-bft', '1.0.0', { files: standInPlugin() });
    await vendor.addRuntime('1.0.1', { files: await runtimeBundle(vendor.anchor, '1.0.1') });
    vendor.publish();
    await installFake(vendor, 'core', root);
  });
}

/** Returns the path of that installation's program. A start from the sources takes several times as long. */
export async function installedProgram(): Promise<string> {
  return join(await sharedInstallation(), 'current/runtime/runtime.mjs');
}
