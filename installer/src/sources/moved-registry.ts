/**
 * @file Follows the vendor's registry to a new address. Only the vendor's signature can name that address, because the
 * host sends its license there. A redirect is followed for public metadata, but never gets the license.
 */
import { isHyperSyncError, LIMITS } from '@hypersync/base';
import { currentAddress, parseRegistryAddress, REGISTRY_ADDRESS_TARGET } from '@hypersync/manifest';
import type { MetadataStore, TrustedCatalog } from '@hypersync/trust';
import { checkInterrupted, type Context, type InstallationContext } from '../context.ts';
import { isFileFailure } from '../error-kinds.ts';
import { closeRegistries, type Registries } from './registries.ts';

/** The clients of a registry, and the catalog that they have fetched and verified. */
export interface OpenedCatalog {
  readonly registries: Registries;
  readonly catalog: TrustedCatalog;
}

/** Returns the address that the host uses in place of the given one, by the last move that it has followed. */
export function knownAddress({ environment, store }: InstallationContext, address: string): string {
  try {
    const bytes = environment.fs.readFile(`${store.root}/trust/${REGISTRY_ADDRESS_TARGET}`, LIMITS.configBytes);
    return currentAddress(parseRegistryAddress(bytes), address);
  } catch (thrown) {
    if (isFileFailure(thrown)) return address;
    throw thrown;
  }
}

/**
 * Opens the catalog at the current address of a registry, and saves a move in `metadata` once that address has
 * answered. The host then no longer needs the old one.
 * @param open Opens the catalog at an address. It must not send the license.
 */
export async function openAtCurrentAddress(
  context: Context,
  { address: given, metadata }: { readonly address: string; readonly metadata: MetadataStore },
  open: (address: string) => Promise<OpenedCatalog>,
): Promise<OpenedCatalog> {
  if (context.settings.offline !== null) return open(given);
  const known = knownAddress(context, given);
  let address = known;
  let opened = await open(known).catch(async (thrown: unknown) => {
    checkInterrupted(context);
    if (known === given || !isHyperSyncError(thrown)) throw thrown;
    address = given;
    // The registry may have moved on, or back. Otherwise the first error is the one that matters.
    return open(given).catch(() => Promise.reject(thrown));
  });
  try {
    const bytes = (await opened.catalog.target?.(REGISTRY_ADDRESS_TARGET, LIMITS.configBytes)) ?? null;
    const current = currentAddress(bytes && parseRegistryAddress(bytes), address);
    if (current !== address) {
      context.report.progress({ event: 'note', message: `The registry has moved from ${address} to ${current}.` });
      await closeRegistries(opened.registries);
      opened = await open(current);
    }
    if (bytes !== null) await metadata.write(REGISTRY_ADDRESS_TARGET, bytes);
    return opened;
  } catch (thrown) {
    await closeRegistries(opened.registries);
    throw thrown;
  }
}
