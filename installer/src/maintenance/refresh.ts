import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { parseAddress } from '@hypersync/registry-client';
import { fileMetadataStore } from '@hypersync/store';
import { OFFLINE_PERMIT, openTrustedCatalog, type MetadataStore, type TrustedCatalog } from '@hypersync/trust';
import { anchorOf, type Context } from '../context.ts';
import { knownAddress, openAtCurrentAddress, type OpenedCatalog } from '../sources/moved-registry.ts';
import { closeRegistries, openRegistries } from '../sources/registries.ts';
import { noteRefresh } from '../sources/revocations.ts';

/** Throws HS-1501 unless a generation is active. Call it before locking, which would create an installation. */
export function requireInstallation({ store }: Context): void {
  if (store.state().current !== null) return;
  throw new HyperSyncError(codes.notInstalled, `There is no installation in ${store.root}.`);
}

function withChangesInMemory(stored: MetadataStore): MetadataStore {
  const changes = new Map<string, Uint8Array | null>();
  return {
    read: async (name) => (changes.has(name) ? (changes.get(name) ?? null) : stored.read(name)),
    write: async (name, bytes) => void changes.set(name, bytes),
    remove: async (name) => void changes.set(name, null),
  };
}

/**
 * Refreshes the top-level metadata from the registry or the offline bundle, and passes it to `use`. That metadata is
 * public, so no license is sent or needed.
 * @param readOnly Verifies against the host's trust metadata, but writes nothing.
 */
export async function withRefreshedCatalog<T>(
  context: Context,
  use: (catalog: TrustedCatalog) => Promise<T>,
  { readOnly = false }: { readonly readOnly?: boolean } = {},
): Promise<T> {
  const { environment, settings, store, report } = context;
  const address = settings.registry ?? anchorOf(context).registry;
  // The address is printed, so one that contains credentials must be refused first.
  parseAddress(address);
  const message = `Reading the signed catalog from ${settings.offline ?? knownAddress(context, address)}`;
  report.progress({ event: 'phase', phase: 'catalog', message });
  const trust = fileMetadataStore(`${store.root}/trust`, environment.fs);
  const metadata = readOnly ? withChangesInMemory(trust) : trust;
  const { registries, catalog } = await openAtCurrentAddress(context, { address, metadata }, (at) =>
    openPublicCatalog(context, at, metadata),
  );
  try {
    if (!readOnly) await noteRefresh(context, catalog);
    return await use(catalog);
  } finally {
    await closeRegistries(registries);
  }
}

async function openPublicCatalog(context: Context, address: string, store: MetadataStore): Promise<OpenedCatalog> {
  const { environment, settings } = context;
  const registries = await openRegistries(context, {
    address,
    token: null,
    kind: settings.registryKind,
    resume: false,
  });
  try {
    const fetch = (path: string, maxBytes: number): Promise<Uint8Array | null> =>
      registries.open.metadata(path, maxBytes);
    const catalog = await openTrustedCatalog({
      anchor: anchorOf(context),
      source: { fetch },
      store,
      clock: environment.clock,
      // A permit from a registry would let it freeze this host, so only a bundle is asked for one.
      offlinePermit: settings.offline === null ? null : await fetch(OFFLINE_PERMIT, LIMITS.tufTimestampBytes),
    });
    return { registries, catalog };
  } catch (thrown) {
    await closeRegistries(registries);
    throw thrown;
  }
}
