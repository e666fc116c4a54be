import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { parseRegistryAddress, REGISTRY_ADDRESS_TARGET, type RegistryAddress } from '@hypersync/manifest';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';

/** Returns the addresses that a state tells hosts, or null if the registry has never moved. */
export function signedAddress({ targets }: CatalogState): RegistryAddress | null {
  const text = targets?.[REGISTRY_ADDRESS_TARGET];
  return text === undefined ? null : parseRegistryAddress(toUtf8(text));
}

/**
 * Checks that `vendor.json` has followed a move. Otherwise packuments and installers would get the old address.
 * @throws HS-1745.
 */
export function checkAddress({ registry }: Workspace, state: CatalogState): void {
  const { address } = signedAddress(state) ?? { address: registry };
  if (address === registry) return;
  throw new HyperSyncError(
    codes.workspaceOutdated,
    `The registry has moved to ${address}, but vendor.json names ${registry}.`,
    {
      hint: `Nothing was changed. To correct vendor.json, run: hyper-publish registry move ${address}`,
    },
  );
}
