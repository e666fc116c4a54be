import { fileURLToPath } from 'node:url';
import type { TrustAnchor } from '@hypersync/host';
import { loadCatalog } from '@hypersync/manifest';
import { unpackTarball } from '../../../installer/src/sources/unpack.ts';
import { buildRuntime } from '../../delivery/publisher/src/build/artifact.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '');

/**
 * Every file of the runtime as the publisher ships it, with this vendor's anchor compiled in. Default: the version of
 * the sources.
 */
export async function runtimeBundle(anchor: TrustAnchor, version?: string): Promise<ReadonlyMap<string, Uint8Array>> {
  const built = await buildRuntime({
    checkout,
    directory: `${checkout}/packages/cli`,
    name: '@hypersync/runtime',
    interfaceRange: '^1.0.0',
    anchor: JSON.stringify(anchor),
    offer: JSON.stringify(loadCatalog()),
    ...(version === undefined ? {} : { version }),
  });
  return unpackTarball(built.tarball, 'the runtime');
}
