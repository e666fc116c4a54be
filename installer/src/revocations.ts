import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import type { RevocationList } from '@hypersync/manifest';
import { fileMetadataStore, keepRefresh, newestCatalog } from '@hypersync/store';
import type { TrustedCatalog } from '@hypersync/trust';
import { anchorOf, type Context } from './context.ts';

/** What this refresh has learned, for `newestRevocations`. */
export async function noteRefresh({ environment, store }: Context, catalog: TrustedCatalog): Promise<void> {
  if (store.state().current === null) return;
  try {
    await keepRefresh(environment.fs, store.root, catalog);
  } catch {
    // Who may only read the installation asks as well.
  }
}

/** As any refresh on this host learned last; null where nothing can be verified. */
export async function newestRevocations(context: Context): Promise<RevocationList | null> {
  const { environment, store } = context;
  const catalog = await newestCatalog({ root: store.root, anchor: anchorOf(context), fs: environment.fs });
  return catalog?.revocations ?? null;
}

/**
 * To be asked under the installation's lock. Throws HS-1502 where another command has seen a newer state of the vendor since this one looked:
 * it would take back what that one learned was revoked.
 */
export async function refuseOldCatalog(
  { environment, store }: Pick<Context, 'environment' | 'store'>,
  catalog: Pick<TrustedCatalog, 'files'>,
): Promise<void> {
  const name = 'timestamp.json';
  const versionOf = (bytes: Uint8Array): number =>
    (JSON.parse(fromUtf8(bytes)) as { readonly signed: { readonly version: number } }).signed.version;
  let known: number;
  try {
    const kept = await fileMetadataStore(`${store.root}/trust`, environment.fs).read(name);
    if (kept === null) return;
    known = versionOf(kept);
  } catch {
    return; // damaged, and counts for nothing
  }
  if (versionOf(catalog.files().get(name)!) >= known) return;
  throw new HyperSyncError(
    codes.installationLocked,
    'Another command has seen a newer state of the catalog meanwhile.',
    {
      hint: 'Run the command again.',
    },
  );
}
