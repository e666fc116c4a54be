import { fileURLToPath } from 'node:url';
import { fromUtf8 } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import { createFakeVendor, installFake } from '@hypersync/testkit';
import { unpackTarball } from '../../../../installer/src/sources/unpack.ts';
import { buildPlugin } from '../../../delivery/publisher/src/build/artifact.ts';
import { runtimeBundle } from './runtime-bundle.ts';

const checkout = fileURLToPath(new URL('../../../..', import.meta.url)).replace(/\/$/, '');

/**
 * An installation in `root` as hyper-install would leave it, with mechanisms and runtime of this checkout. Returns its
 * program.
 */
export async function installReal(
  root: string,
  tier: TierId,
  mechanisms: readonly string[],
  runtime = runtimeBundle,
): Promise<string> {
  const vendor = await createFakeVendor({ mechanisms: [], tiers: [tier], now: Date.now() });
  const interfaces = new Map<string, string>();
  for (const id of mechanisms) {
    const built = await buildPlugin({ checkout, directory: `${checkout}/packages/mechanisms/${id}` });
    const files = unpackTarball(built.tarball, id);
    const { interfaceVersion } = JSON.parse(fromUtf8(files.get('descriptor.json')!)) as { interfaceVersion: string };
    interfaces.set(id, interfaceVersion);
    await vendor.addPlugin(id, built.version, { files });
  }
  await vendor.addRuntime('1.0.1', { files: await runtime(vendor.anchor) });
  vendor.publish({
    manifest: (manifest) => ({
      ...manifest,
      plugins: manifest.plugins.map((plugin) => ({
        ...plugin,
        interfaceVersion: interfaces.get(plugin.mechanism.id) ?? plugin.interfaceVersion,
      })),
    }),
  });
  await installFake(vendor, tier, root, { license: await vendor.license(tier) });
  return `${root}/current/runtime/runtime.mjs`;
}
